// SPDX-License-Identifier: Apache-2.0

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Registers, sharded by key: each node keeps a part of them, and forwards other requests.
 *
 * <pre>java Server ADDRESS PORT LOG NODE_ADDRESS...</pre>
 *
 * A request is the line "FUNCTION KEY VALUE EXPECTED", and its response "CODE VALUE_FOUND".
 * An absent value is "null".
 */
public final class Server {
    private static final int FORWARD_TIMEOUT_MS = 1000;

    private final String address;
    private final int port;
    private final List<String> nodes;
    private final Map<String, String> values = new HashMap<>();
    private final RandomAccessFile log;

    private Server(String address, int port, Path path, List<String> nodes) throws IOException {
        this.address = address;
        this.port = port;
        this.nodes = nodes;
        log = new RandomAccessFile(path.toFile(), "rw");
        // A torn record has zeros or lacks its end. It was never acknowledged.
        String text = Files.readString(path, US_ASCII).split("\0", 2)[0];
        text = text.substring(0, text.lastIndexOf('\n') + 1);
        log.setLength(text.length());
        log.seek(text.length());
        log.getFD().sync();
        try (FileChannel directory = FileChannel.open(path.toAbsolutePath().getParent())) {
            directory.force(true);
        }
        text.lines().map(line -> line.split(" ")).forEach(pair -> values.put(pair[0], pair[1]));
    }

    private synchronized String execute(String function, String key, String value, String expected) {
        String found = values.getOrDefault(key, "null");
        if (function.equals("cas") && !found.equals(expected)) {
            return "value_mismatch " + found;
        }
        if (!function.equals("read")) {
            try {
                log.write((key + " " + value + "\n").getBytes(US_ASCII));
                log.getFD().sync(); // without this, a power cut loses acknowledged writes
            } catch (IOException error) { // the contents of the log are unknown now
                System.err.println("disk error: " + error.getMessage());
                Runtime.getRuntime().halt(74);
            }
            values.put(key, value);
        }
        return "ok " + found;
    }

    private void serve(Socket client) {
        try (client) {
            String line = receive(client);
            String[] words = line.split(" ");
            String owner = nodes.get(Math.floorMod(Long.parseLong(words[1]), nodes.size()));
            if (owner.equals(address)) {
                send(client, execute(words[0], words[1], words[2], words[3]));
                return;
            }
            try (Socket other = new Socket()) {
                other.connect(new InetSocketAddress(owner, port), FORWARD_TIMEOUT_MS);
                other.setSoTimeout(FORWARD_TIMEOUT_MS);
                send(other, line);
                send(client, receive(other));
            }
        } catch (IOException error) {
            // The connection closes without a response.
        }
    }

    static void send(Socket socket, String line) throws IOException {
        socket.getOutputStream().write((line + "\n").getBytes(US_ASCII));
    }

    /** Returns the connection's one line. Unlike readLine(), it refuses a truncated one. */
    static String receive(Socket socket) throws IOException {
        InputStream input = new BufferedInputStream(socket.getInputStream());
        StringBuilder line = new StringBuilder();
        for (int c = input.read(); c != '\n'; c = input.read()) {
            if (c < 0) {
                throw new EOFException();
            }
            line.append((char) c);
        }
        return line.toString();
    }

    public static void main(String[] args) throws IOException {
        List<String> nodes = List.of(args).subList(3, args.length);
        Server server = new Server(args[0], Integer.parseInt(args[1]), Path.of(args[2]), nodes);
        ExecutorService threads = Executors.newCachedThreadPool();
        try (ServerSocket listener = new ServerSocket(server.port, 128)) {
            while (true) {
                Socket client = listener.accept();
                threads.execute(() -> server.serve(client));
            }
        }
    }
}
