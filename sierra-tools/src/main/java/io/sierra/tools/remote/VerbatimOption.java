package io.sierra.tools.remote;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.argument.MistypedAppendCheck;
import io.sierra.protocol.id.StreamId;
import java.util.List;

/** Lets a tool append an event whose name or stream id the server would take for a mistake. */
public final class VerbatimOption {
    private static final byte[] PAYLOAD = "PAYLOAD".getBytes(UTF_8);

    private VerbatimOption() {}

    /** Adds the stream id, the name, the option if they need it, and the payload. */
    public static void addEvent(
            List<Object> command, StreamId streamId, String name, byte[] payload) {
        byte[] utf8 = name.getBytes(UTF_8);
        command.add(streamId.utf8());
        command.add(utf8);
        if (MistypedAppendCheck.problemWithEvent(streamId.utf8(), utf8, PAYLOAD) != null) {
            command.add("VERBATIM");
        }
        command.add(PAYLOAD);
        command.add(payload);
    }
}
