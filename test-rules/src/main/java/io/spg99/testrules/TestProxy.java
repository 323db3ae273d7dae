package io.spg99.testrules;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;

/** A company's proxy on loopback. It resolves no name: each tunnel leads to one port of loopback. */
public final class TestProxy implements AutoCloseable {

    private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final List<String> targets = new CopyOnWriteArrayList<>();
    private final OptionalInt port;
    private final String login;

    /**
     * @param port empty to refuse each tunnel with 403
     * @param login the {@code USER:PASSWORD} that a client needs; empty for none
     */
    public TestProxy(OptionalInt port, String login) throws IOException {
        this.port = port;
        this.login = Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8));
        inBackground(() -> {
            while (!server.isClosed()) {
                Socket client = server.accept();
                inBackground(() -> serve(client));
            }
        });
    }

    public String url() {
        return "http://127.0.0.1:" + server.getLocalPort();
    }

    /** Returns the {@code HOST:PORT} of each request that had the right login. */
    public List<String> targets() {
        return List.copyOf(targets);
    }

    private void serve(Socket client) throws IOException {
        try (client) {
            // A client sends nothing after its header before it has the answer, so the buffer loses nothing.
            BufferedReader in =
                    new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.US_ASCII));
            List<String> header = new ArrayList<>();
            for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
                header.add(line);
            }
            if (header.isEmpty()) {
                return;
            }
            // The JDK's two clients spell the name of this header differently.
            String wanted = "(?i:Proxy-Authorization): Basic " + Pattern.quote(login);
            if (!login.isEmpty() && header.stream().noneMatch(line -> line.matches(wanted))) {
                refuse(client, "407 Proxy Authentication Required\r\nProxy-Authenticate: Basic realm=\"proxy\"");
                return;
            }
            targets.add(header.getFirst().split(" ", -1)[1]);
            if (port.isEmpty()) {
                refuse(client, "403 Forbidden");
                return;
            }
            try (Socket target = new Socket(InetAddress.getLoopbackAddress(), port.getAsInt())) {
                answer(client, "200 Connection established");
                inBackground(() -> target.getInputStream().transferTo(client.getOutputStream()));
                client.getInputStream().transferTo(target.getOutputStream());
            }
        }
    }

    private static void refuse(Socket client, String status) throws IOException {
        answer(client, status + "\r\nConnection: close\r\nContent-Length: 0");
    }

    private static void answer(Socket client, String status) throws IOException {
        client.getOutputStream().write(("HTTP/1.1 " + status + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
    }

    private interface Work {
        void run() throws IOException;
    }

    private static void inBackground(Work work) {
        Thread.startVirtualThread(() -> {
            try {
                work.run();
            } catch (IOException e) {
                // One side has closed its socket.
            }
        });
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
