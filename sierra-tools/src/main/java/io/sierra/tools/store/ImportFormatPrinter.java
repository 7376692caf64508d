package io.sierra.tools.store;

import static io.sierra.tools.store.FrameFieldFormatter.eventId;
import static io.sierra.tools.store.FrameFieldFormatter.time;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.RedisGroupStateStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.tools.JsonPayloads;
import io.sierra.tools.exports.EventLineWriter;
import java.io.IOException;
import java.io.PrintWriter;

/**
 * The format of {@code sierradb dump} that {@code sierradb import} can read: one event per line.
 * Only the exit code reports corruption.
 */
final class ImportFormatPrinter implements SegmentFramePrinter {
    private final EventLineWriter writer;
    private final boolean isOfStream;

    ImportFormatPrinter(PrintWriter out, boolean isOfStream) throws IOException {
        this.writer =
                new EventLineWriter(
                        JsonPayloads.FACTORY.createGenerator(out), /* embedsAllJson= */ false);
        this.isOfStream = isOfStream;
    }

    @Override
    public void event(String file, FrameReader frame) throws IOException {
        if (isOfStream || !isInternalRecord(frame)) {
            writer.write(
                    new EventLineWriter.Event(
                            frame.streamId().toString(),
                            new String(frame.nameBytes(), UTF_8),
                            frame.isErased(),
                            time(frame).toEpochMilli(),
                            frame.payloadBytes(),
                            frame.metadataBytes(),
                            eventId(frame).toString(),
                            frame.partitionKey().toString(),
                            frame.streamVersion(),
                            frame.partitionId(),
                            frame.partitionSequence()));
            writer.flush();
        }
    }

    /** Returns true for the records of deadlines and stream groups, which export omits too. */
    private static boolean isInternalRecord(FrameReader frame) {
        StreamId stream = frame.streamId();
        return RedisGroupStateStreams.contains(stream)
                || (Deadline.isRecordStream(stream)
                        && (frame.isErased()
                                ? Deadline.isRecordKey(stream, frame.partitionKey())
                                : Deadline.isStoredRecord(
                                        frame.nameBytes(), frame.metadataBytes())));
    }

    @Override
    public void frame(String file, FrameReader frame) {}

    @Override
    public void damage(String file, CorruptRange damage) {}

    @Override
    public void missing(String file) {}

    @Override
    public void end(String file, long fileOffset, boolean tornTail) {}
}
