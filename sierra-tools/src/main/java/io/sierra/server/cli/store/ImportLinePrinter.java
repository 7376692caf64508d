package io.sierra.server.cli.store;

import static io.sierra.server.cli.store.FrameFieldFormatter.eventId;
import static io.sierra.server.cli.store.FrameFieldFormatter.partitionKey;
import static io.sierra.server.cli.store.FrameFieldFormatter.time;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.event.internal.Deadline;
import io.sierra.protocol.id.PendingStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.tool.JsonText;
import io.sierra.server.cli.transfer.internal.exports.EventLineWriter;
import io.sierra.storage.check.Damage;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.io.PrintWriter;

/** Prints events in the input format of {@code import}. Only the exit code reports corruption. */
final class ImportLinePrinter implements FramePrinter {
    private final EventLineWriter writer;
    private final boolean isOfStream;

    ImportLinePrinter(PrintWriter out, boolean isOfStream) throws IOException {
        this.writer =
                new EventLineWriter(
                        JsonText.FACTORY.createGenerator(out), /* embedsAllJson= */ false);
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
                            partitionKey(frame).toString(),
                            frame.streamVersion(),
                            frame.partitionId(),
                            frame.partitionSequence()));
            writer.flush();
        }
    }

    /** Returns true for the records of deadlines and stream groups, which export omits too. */
    private static boolean isInternalRecord(FrameReader frame) {
        StreamId stream = frame.streamId();
        return PendingStreams.contains(stream)
                || (Deadline.isRecordStream(stream)
                        && (frame.isErased()
                                ? Deadline.isRecordKey(stream, frame.partitionKey())
                                : Deadline.isStoredRecord(
                                        frame.nameBytes(), frame.metadataBytes())));
    }

    @Override
    public void frame(String file, FrameReader frame) {}

    @Override
    public void damage(String file, Damage damage) {}

    @Override
    public void missing(String file) {}

    @Override
    public void end(String file, long fileOffset, boolean tornTail) {}
}
