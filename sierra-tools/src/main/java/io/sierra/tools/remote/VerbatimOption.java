package io.sierra.tools.remote;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.argument.MistypedAppendCheck;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Lets a tool append an event whose name or stream id the server would take for a mistake. Release
 * 0.10.0 stores such an event without the option, and would take the option for a payload.
 */
public final class VerbatimOption {
    /** An argument that no name or payload equals. */
    private enum Marker {
        VERBATIM
    }

    private static final byte[] PAYLOAD = "PAYLOAD".getBytes(UTF_8);

    private VerbatimOption() {}

    /**
     * Adds the stream id, the name, the option if they need it, and the payload. With the keyword
     * {@code PAYLOAD}, a server that does not know the option rejects the command.
     */
    public static void addEvent(
            List<Object> command, StreamId streamId, String name, byte[] payload) {
        byte[] utf8 = name.getBytes(UTF_8);
        command.add(streamId.utf8());
        command.add(utf8);
        if (MistypedAppendCheck.problemWithEvent(streamId.utf8(), utf8, PAYLOAD) != null) {
            command.add(Marker.VERBATIM);
        }
        command.add(PAYLOAD);
        command.add(payload);
    }

    /** Returns the commands without the option if the connected server does not know it. */
    static List<List<Object>> adapt(List<List<Object>> commands, RespClient server)
            throws IOException {
        for (List<Object> command : commands) {
            if (command.contains(Marker.VERBATIM)) {
                return isTakenForPayload(command, server)
                        ? commands.stream().map(VerbatimOption::without).toList()
                        : commands;
            }
        }
        return commands;
    }

    /** Sends the start of the command with an incomplete option, so that nothing is stored. */
    private static boolean isTakenForPayload(List<Object> command, RespClient server)
            throws IOException {
        List<Object> probe =
                new ArrayList<>(command.subList(0, command.indexOf(Marker.VERBATIM) + 1));
        probe.addAll(List.of(PAYLOAD, "", "EVENT_ID"));
        return server.call(probe.toArray()) instanceof RespValue.Failed error
                && error.message().contains("payload already specified");
    }

    private static List<Object> without(List<Object> command) {
        return command.stream().filter(word -> word != Marker.VERBATIM).toList();
    }
}
