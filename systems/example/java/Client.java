// SPDX-License-Identifier: Apache-2.0

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Ordeal's client: each input line is one attempt, each output line its outcome. */
public final class Client {
    /**
     * Returns a number or a word of a request, or "null". Ordeal's lines have no spaces, so this
     * is enough for registers; use a JSON library for other workloads.
     */
    private static String field(String request, String name) {
        Matcher found = Pattern.compile("\"" + name + "\":\"?([^\",}]*)").matcher(request);
        return found.find() ? found.group(1) : "null";
    }

    /** Sends at most one request. Returns "fail" only if that certainly had no effect. */
    private static String attempt(String request) {
        int timeoutMs = Integer.parseInt(field(request, "timeout_ms"));
        int port = Integer.parseInt(field(request, "port"));
        long begunNs = System.nanoTime();
        String function = field(request, "function");
        String[] response;
        try (Socket server = new Socket()) {
            try {
                server.connect(new InetSocketAddress(field(request, "host"), port), timeoutMs);
            } catch (IOException error) { // nothing was sent
                return "\"outcome\":\"fail\",\"error\":\"no_connection\"";
            }
            int spentMs = (int) ((System.nanoTime() - begunNs) / 1_000_000);
            server.setSoTimeout(Math.max(1, timeoutMs - spentMs));
            Server.send(server, String.join(" ", function, field(request, "key"),
                    field(request, "value"), field(request, "expected")));
            response = Server.receive(server).split(" ");
        } catch (IOException error) { // it may have taken effect, or may yet
            return "\"outcome\":\"unknown\",\"error\":\"no_response\"";
        }
        String result = "\"code\":\"" + response[0] + "\"";
        if (function.equals("read") || response[0].equals("value_mismatch")) {
            result += ",\"value\":" + response[1];
        }
        return "\"outcome\":\"ok\",\"result\":{" + result + "}";
    }

    public static void main(String[] args) throws IOException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        input.readLine(); // this client's number, and the nodes
        System.out.println("{\"protocol\":1}");
        for (String request = input.readLine(); request != null; request = input.readLine()) {
            System.out.println("{\"id\":" + field(request, "id") + "," + attempt(request) + "}");
        }
    }
}
