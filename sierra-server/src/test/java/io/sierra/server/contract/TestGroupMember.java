package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** A member of consumer group {@code g} that receives {@code E} events and records pushes. */
final class TestGroupMember implements AutoCloseable {
    private static final int PAUSE_MILLIS = 20;

    final String id;
    final Set<String> streams = new HashSet<>();
    final Set<Integer> partitions = new HashSet<>();
    final List<String> errors = new ArrayList<>();
    long lastCursor = -1;

    private final RespClient connection;

    /** Joins the group, and takes ownership of the connection. */
    TestGroupMember(RespClient connection, String name) throws IOException {
        this.connection = connection;
        connection.call("HELLO", "3", "SETNAME", name);
        RespReply reply = call("EPSUB * FROM 0 WITH GROUP g NAMES 1 E".split(" "));
        assertThat(reply.isError()).as(reply.text()).isFalse();
        id = reply.string();
    }

    /** Returns the group's entry in the reply to {@code ESUBS GROUPS}. */
    static RespReply groupAt(RespClient client) throws IOException {
        client.call("HELLO", "3");
        RespReply groups = RespReply.parse(client.call("ESUBS", "GROUPS"));
        assertThat(groups.elements()).as(groups.text()).isNotEmpty();
        return groups.elements().getFirst();
    }

    /** Sends a command, and records any pushes that arrive before the reply. */
    RespReply call(String... command) throws IOException {
        connection.send(command);
        RespReply reply = RespReply.read(connection);
        while (reply.type() == '>') {
            note(reply.elements());
            reply = RespReply.read(connection);
        }
        return reply;
    }

    /** Reads pushes until the condition holds, without sending anything. */
    void listenUntil(BooleanSupplier condition) throws IOException {
        while (!condition.getAsBoolean()) {
            note(RespReply.read(connection).elements());
        }
    }

    /** Sends a PING after a short pause. */
    void ping() throws IOException, InterruptedException {
        Thread.sleep(PAUSE_MILLIS);
        assertThat(call("PING").string()).isEqualTo("PONG");
    }

    void acknowledge() throws IOException {
        if (lastCursor >= 0) {
            assertThat(call("EACK", id, Long.toString(lastCursor)).string()).isEqualTo("OK");
        }
    }

    private void note(List<RespReply> push) {
        switch (push.getFirst().string()) {
            case "assigned" -> {
                partitions.clear();
                List<RespReply> positions = push.get(2).elements();
                for (int i = 0; i < positions.size(); i += 2) {
                    partitions.add((int) positions.get(i).number());
                }
            }
            case "message" -> {
                lastCursor = push.get(2).number();
                streams.add(push.get(3).get("stream_id").string());
            }
            case "error" -> errors.add(push.get(2).string());
            default -> {} // subscription confirmation
        }
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
