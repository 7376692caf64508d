package io.sierra.tools.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A proxy for one connection that runs an action just before it first forwards a command. */
final class CommandInterceptor implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());

    interface Action {
        void run() throws IOException;
    }

    /** Starts the proxy. The keys of {@code actions} are the first words of the commands. */
    CommandInterceptor(InetSocketAddress server, Map<String, Action> actions) throws IOException {
        start(() -> forward(server, new HashMap<>(actions)));
    }

    private static void start(Action task) {
        Thread.startVirtualThread(() -> {
            try {
                task.run();
            } catch (IOException _) {
                // The connection has ended.
            }
        });
    }

    private void forward(InetSocketAddress address, Map<String, Action> actions)
            throws IOException {
        try (Socket client = listener.accept();
                Socket server = new Socket(address.getAddress(), address.getPort())) {
            start(() -> server.getInputStream().transferTo(client.getOutputStream()));
            byte[] bytes = new byte[1 << 16];
            int length;
            while ((length = client.getInputStream().read(bytes)) >= 0) {
                String words =
                        new String(bytes, 0, length, ISO_8859_1)
                                .replaceAll("\r\n(\\$\\d+\r\n)?", " ");
                for (String command : List.copyOf(actions.keySet())) {
                    if (words.contains(" " + command + " ")) {
                        Objects.requireNonNull(actions.remove(command)).run();
                    }
                }
                server.getOutputStream().write(bytes, 0, length);
            }
        }
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
