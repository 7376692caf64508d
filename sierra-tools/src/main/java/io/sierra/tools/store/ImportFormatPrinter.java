package io.sierra.tools.store;

import static io.sierra.tools.store.FrameFieldFormatter.eventId;
import static io.sierra.tools.store.FrameFieldFormatter.time;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.RedisGroupStateStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.segment.FrameReader;
import io.sierra.tools.JsonPayloads;
import io.sierra.tools.exports.ErasureLineWriter;
import io.sierra.tools.exports.EventLineWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The format of {@code sierradb dump} that {@code sierradb import} can read: one event per line.
 * Only the exit code reports corruption.
 */
final class ImportFormatPrinter implements SegmentFramePrinter {
    private final EventLineWriter writer;
    private final boolean isOfStream;

    /** The tombstones that wait for the ids of their events, in order and by erased stream. */
    private final List<ErasureLineWriter> erasures = new ArrayList<>();

    private final Map<StreamId, List<ErasureLineWriter>> erasuresByStream = new HashMap<>();

    ImportFormatPrinter(PrintWriter out, boolean isOfStream) throws IOException {
        this.writer =
                new EventLineWriter(
                        JsonPayloads.FACTORY.createGenerator(out), /* embedsAllJson= */ false);
        this.isOfStream = isOfStream;
    }

    @Override
    public void event(String file, FrameReader frame) throws IOException {
        if (isOfStream || !isInternalRecord(frame)) {
            EventLineWriter.Event event =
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
                            frame.partitionSequence());
            ErasureLineWriter erasure = ErasureLineWriter.of(event, writer);
            if (erasure == null) {
                writer.write(event);
                writer.flush();
            } else {
                erasures.add(erasure);
                erasuresByStream
                        .computeIfAbsent(erasure.range().streamId(), _ -> new ArrayList<>())
                        .add(erasure);
            }
        }
    }

    /** Prints the tombstones last, after a second scan has found the ids of their events. */
    @Override
    public void endOfPartition(PartitionScan partition) throws IOException {
        if (erasures.isEmpty()) {
            return;
        }
        partition.forEachEvent(event -> {
            for (ErasureLineWriter erasure :
                    erasuresByStream.getOrDefault(event.streamId(), List.of())) {
                erasure.add(event.streamVersion(), eventId(event), event.isErased());
            }
        });
        for (ErasureLineWriter erasure : erasures) {
            erasure.writeLine();
        }
        writer.flush();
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
}
