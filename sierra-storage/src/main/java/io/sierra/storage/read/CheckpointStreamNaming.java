package io.sierra.storage.read;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Recognizes the streams that hold the checkpoints of consumer groups and client processors. */
public final class CheckpointStreamNaming {

    private static final Pattern BASE = Pattern.compile("\\{\"base\":(\\d{1,18})}");
    private static final int MAX_BASE_BYTES = 32;

    private CheckpointStreamNaming() {}

    /** Returns the metadata of a checkpoint that needs all events from version {@code base} on. */
    public static byte[] encodeBaseVersion(long base) {
        return ("{\"base\":" + base + "}").getBytes(UTF_8);
    }

    /** Returns the first version that a checkpoint needs. */
    public static long baseVersionOf(EventView event) {
        Matcher base =
                BASE.matcher(
                        event.metadataLengthBytes() > MAX_BASE_BYTES
                                ? ""
                                : new String(EventFieldCopier.metadataOf(event), UTF_8));
        return base.matches()
                ? Math.min(Long.parseLong(base.group(1)), event.streamVersion())
                : event.streamVersion();
    }

    /** Returns true if the name is that of a consumer group's or a processor's stream. */
    public static boolean isCheckpointStream(String stream) {
        return isProcessorStream(stream) || SystemStreamKind.of(stream) == SystemStreamKind.GROUP;
    }

    public static boolean isProcessorStream(String stream) {
        return SystemStreamKind.of(stream) == SystemStreamKind.PROCESSOR;
    }

    public static boolean isCheckpoint(String stream, String eventName) {
        return isProcessorStream(stream)
                ? eventName.equals(SystemStreamKind.Names.PROCESSOR_CHANGED)
                : SystemStreamKind.ofRecord(stream, eventName) == SystemStreamKind.GROUP;
    }

    /**
     * Returns the first version of a stream's newest checkpoint, or {@link Long#MAX_VALUE} if none.
     */
    public static long lastCheckpointVersion(
            EventReader reader, StreamId streamId, PartitionKey key, long watermark)
            throws IOException {
        return recentCheckpointVersion(Long.MAX_VALUE, reader, streamId, key, watermark);
    }

    /** Like {@link #lastCheckpointVersion}, but searches only the newest {@code count} events. */
    public static long recentCheckpointVersion(
            long count, EventReader reader, StreamId streamId, PartitionKey key, long watermark)
            throws IOException {
        String stream = streamId.toString();
        long[] version = {Long.MAX_VALUE};
        if (isCheckpointStream(stream)) {
            var _ =
                    reader.scanStream(
                            streamId,
                            key,
                            new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ true),
                            count,
                            watermark,
                            event -> {
                                if (!event.isErased()
                                        && isCheckpoint(
                                                stream, new String(event.storedName(), UTF_8))) {
                                    version[0] = baseVersionOf(event);
                                }
                                return version[0] == Long.MAX_VALUE;
                            });
        }
        return version[0];
    }
}
