// SPDX-License-Identifier: Apache-2.0
import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.security.SecureRandom;

/** Unique ids over HTTP. HABIT says what its other thread does. */
public class Ids {
    static void work() {
        try {
            Thread.sleep(3000);
            new ProcessBuilder("sh", "-c", "sleep 0.5; exit 1").start().waitFor();
        } catch (InterruptedException | java.io.IOException e) {
            return;
        }
        switch (System.getenv("HABIT")) {
        case "thread" -> throw new IllegalStateException("connection closed");
        case "exits" -> System.exit(3);
        default -> new NullPointerException("handled").printStackTrace();
        }
    }

    public static void main(String[] arguments) throws Exception {
        SecureRandom random = new SecureRandom();
        HttpServer server = HttpServer.create(new InetSocketAddress(8080), 0);
        server.createContext("/", exchange -> {
            byte[] body = ("{\"value\": " + (random.nextLong() >>> 12) + "}").getBytes();
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        new Thread(Ids::work).start();
    }
}
