package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Scheduler;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/** A client's connection to one server process. */
final class Connection {
    private static final RespReply LOST =
            new RespReply('-', "LOST the connection is closed", List.of());

    final Queue<RespReply> pushes = new ArrayDeque<>();
    private final Queue<RespReply> replies = new ArrayDeque<>();
    private final Server server;
    private final SimulatedChannel channel =
            new SimulatedChannel(frame -> (frame.type() == '>' ? pushes : replies).add(frame));

    Connection(Server server) {
        this.server = server;
        server.accept(channel);
    }

    RespReply call(Object... words) {
        return call(List.of(words));
    }

    /** Returns a command's reply, or an error if the connection is lost. */
    RespReply call(List<?> words) {
        if (isOpen()) {
            channel.receive(
                    RespClient.request(
                            words.stream().map(Object::toString).toArray(String[]::new)));
        }
        Scheduler.await(() -> !replies.isEmpty() || !isOpen());
        return replies.isEmpty() ? LOST : replies.remove();
    }

    boolean isOpen() {
        return channel.isOpen() && server.isRunning();
    }

    void close() {
        var _ = channel.close();
    }

    @Override
    public String toString() {
        return server.toString();
    }
}
