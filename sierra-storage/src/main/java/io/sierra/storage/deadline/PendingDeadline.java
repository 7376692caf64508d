package io.sierra.storage.deadline;

import static io.sierra.storage.read.EventFieldCopier.metadataOf;
import static io.sierra.storage.read.EventFieldCopier.partitionKeyOf;
import static io.sierra.storage.read.EventFieldCopier.payloadOf;
import static io.sierra.storage.read.EventFieldCopier.streamIdBytesOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A deadline: an event that is scheduled to be appended to a stream later. It is pending while its
 * record is the stream's latest deadline record, and the stream is still at {@link #streamVersion}.
 *
 * @param setMillis the timestamp of the record
 * @param eventId the id of the event to fire
 * @param sequence the partition sequence of the record
 */
public record PendingDeadline(
        StreamId streamId,
        PartitionKey partitionKey,
        long storedVersion,
        long setMillis,
        EventId eventId,
        Deadline deadline,
        long sequence) {
    private static final int PAGE_STREAMS = 1_000;
    private static final ScanRange BACKWARDS =
            new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ true);

    /** Receives a record stream, and returns true to continue. */
    @FunctionalInterface
    public interface RecordStreamVisitor {
        boolean visit(ListedStream records) throws IOException;
    }

    /** Returns the version that the stream must keep; -1 if the stream never had an event. */
    public long streamVersion() {
        return Deadline.requiredVersion(storedVersion);
    }

    public long dueMillis() {
        return deadline.dueMillis(setMillis);
    }

    /** Parses an event. Returns null unless it is a record that sets a deadline, and not erased. */
    public static @Nullable PendingDeadline of(EventView event) {
        byte[] stream = streamIdBytesOf(event);
        Deadline deadline = Deadline.parse(payloadOf(event));
        long version = Deadline.streamVersionIn(metadataOf(event));
        if (deadline == null || version < 0 || !Deadline.hasPrefix(stream, stream.length - 1)) {
            return null;
        }
        return new PendingDeadline(
                Deadline.streamOf(StreamId.ofUtf8(stream)),
                partitionKeyOf(event),
                version,
                TimeUnit.NANOSECONDS.toMillis(event.timestampNanos()),
                Deadline.pairedId(
                        new EventId(
                                event.eventIdMostSignificantBits(),
                                event.eventIdLeastSignificantBits())),
                deadline,
                event.partitionSequence());
    }

    /** Returns the deadline of a record stream that is pending at a watermark, or null. */
    public static @Nullable PendingDeadline find(
            EventReader reader, ListedStream records, long watermark) throws IOException {
        return find(reader, records.streamId(), records.partitionKey(), watermark);
    }

    /** Like {@link #find(EventReader, ListedStream, long)}, for a record stream's id and key. */
    public static @Nullable PendingDeadline find(
            EventReader reader, StreamId records, PartitionKey key, long watermark)
            throws IOException {
        PendingDeadline last =
                FirstEventReader.readFromStream(
                                reader, records, key, BACKWARDS, watermark, PendingDeadline::of)
                        .orElse(null);
        return last != null
                        && reader.streamVersion(last.streamId, key, watermark)
                                == last.streamVersion()
                        && reader.generationStartVersion(last.streamId, key, watermark)
                                <= last.storedVersion
                ? last
                : null;
    }

    /**
     * Visits the pending deadlines in the order of their stream ids, until the visitor returns
     * false.
     *
     * @param watermarks indexed by partition id; 0 excludes a partition
     * @param after exclusive lower bound of the stream ids, or empty
     */
    public static void forEach(
            EventReader reader,
            long[] watermarks,
            String prefix,
            String after,
            Predicate<PendingDeadline> visitor)
            throws IOException {
        forEachRecordStream(
                reader,
                watermarks,
                prefix,
                after,
                records -> {
                    PendingDeadline found =
                            find(reader, records, watermarks[records.partitionId()]);
                    return found == null || visitor.test(found);
                });
    }

    /** Like {@link #forEach}, but visits the record streams, including those of finished ones. */
    public static void forEachRecordStream(
            EventReader reader,
            long[] watermarks,
            String prefix,
            String after,
            RecordStreamVisitor visitor)
            throws IOException {
        StreamNameRange range =
                new StreamNameRange(
                        (Deadline.PREFIX + prefix).getBytes(UTF_8),
                        (Deadline.PREFIX + after).getBytes(UTF_8));
        while (true) {
            StreamListPage page = reader.listStreams(range, PAGE_STREAMS, watermarks);
            for (ListedStream records : page.streams()) {
                if (!visitor.visit(records)) {
                    return;
                }
            }
            if (!page.hasMore()) {
                return;
            }
            range = range.after(page.resumeAfter().orElseThrow().utf8());
        }
    }

    /** Returns the event to fire, with the given id; null lets the store choose the id. */
    public NewEvent toEvent(@Nullable EventId id) {
        return new NewEvent(
                streamId,
                deadline.name(),
                id,
                streamVersion() < 0 ? ExpectedVersion.empty() : ExpectedVersion.at(streamVersion()),
                NewEvent.NOW,
                deadline.payload(),
                deadline.metadata());
    }
}
