package io.sierra.server.access;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.internal.TrimDetails;
import io.sierra.storage.read.ElsewhereException;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventTally;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.LongRead;
import io.sierra.storage.read.ReadHint;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Reads for a user who may not see every stream. {@link HiddenStreams} has dealt with requests for
 * a single stream; this class skips events of hidden streams where events are read by id or by
 * partition.
 */
public final class AuthorizedReader implements EventReader {
    /** Hidden events in a row after which the read gives up its thread to others. */
    private static final int PATIENCE_EVENTS = 10_000;

    /** Streams that are listed and checked together. */
    private static final int MIN_LISTED = 1_000;

    /** Pages of a stream list after which the read gives up its thread to others. */
    private static final int PATIENCE_PAGES = 10;

    /** Most pages of a stream list that are checked for one page of the result. */
    private static final int MAX_PAGES = 1_000;

    private static final SecureRandom RANDOM = new SecureRandom();

    private final EventReader reader;
    private final User user;

    /** Restricts {@code reader} to what {@code user} may see. */
    public AuthorizedReader(EventReader reader, User user) {
        this.reader = reader;
        this.user = user;
    }

    /** Filter for the events that an account may see at the time of the check. */
    public static EventFilter filter(Account account) {
        StreamNameBuffer name = new StreamNameBuffer();
        return event -> {
            User limits = account.limits();
            return limits == null || name.isSeenBy(limits, event);
        };
    }

    @Override
    public long watermark(int partitionId) {
        return reader.watermark(partitionId);
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) throws IOException {
        return get(id, ReadHint.NONE, visitor);
    }

    /**
     * Looks up a second id, which does not exist, if the event is hidden. The answer then takes as
     * long, and reports partitions that cannot be read just the same.
     */
    @Override
    public boolean get(EventId id, ReadHint hint, EventVisitor visitor) throws IOException {
        StreamNameBuffer name = new StreamNameBuffer();
        boolean[] isHidden = {false};
        boolean isFound =
                reader.get(
                        id,
                        hint,
                        event -> {
                            isHidden[0] = !name.isSeenBy(user, event);
                            return !isHidden[0] && visitor.onEvent(event);
                        });
        if (isFound && isHidden[0]) {
            EventId other = EventId.generate(RANDOM.nextLong() >>> 16, id.hash(), RANDOM);
            return reader.get(other, visitor);
        }
        return isFound;
    }

    @Override
    public long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return reader.streamVersion(streamId, partitionKey, watermark);
    }

    @Override
    public long streamVersion(
            StreamId streamId, PartitionKey partitionKey, long watermark, ReadHint hint)
            throws IOException {
        return reader.streamVersion(streamId, partitionKey, watermark, hint);
    }

    @Override
    public long lifeStart(StreamId streamId, PartitionKey partitionKey) throws IOException {
        return reader.lifeStart(streamId, partitionKey);
    }

    @Override
    public long lifeStart(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return reader.lifeStart(streamId, partitionKey, watermark);
    }

    @Override
    public TrimDetails trimHistory(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return reader.trimHistory(streamId, partitionKey, watermark);
    }

    @Override
    public boolean hasStream(StreamId streamId, long[] watermarks) throws IOException {
        return reader.hasStream(streamId, watermarks);
    }

    @Override
    public long scanStream(
            StreamId streamId,
            PartitionKey partitionKey,
            ScanRange range,
            long count,
            long watermark,
            EventVisitor visitor)
            throws IOException {
        return reader.scanStream(streamId, partitionKey, range, count, watermark, visitor);
    }

    /**
     * Returns as many events as asked for, however many are skipped. After very many skipped ones
     * the read begins again on a thread that nobody waits for.
     */
    @Override
    public long scanPartition(
            int partitionId, ScanRange range, long count, long watermark, EventVisitor visitor)
            throws IOException {
        if (count == 0) {
            return reader.scanPartition(partitionId, range, count, watermark, visitor);
        }
        EventSelection selection = range.selection();
        if (selection.hasText()) {
            return reader.scanPartition(
                    partitionId,
                    range.selecting(selection.containing("")),
                    Long.MAX_VALUE,
                    watermark,
                    new AuthorizedSearch(user, selection.text(), count, visitor));
        }
        Scan scan = new Scan(count, visitor);
        long next =
                reader.scanPartition(partitionId, range, Long.MAX_VALUE, watermark, scan::onEvent);
        scan.requireEnd();
        return next;
    }

    /**
     * Lists only names that begin like a pattern of the user. If many of them are hidden, the
     * thread is given up to others, and in the end the request is refused as too broad.
     */
    @Override
    public StreamPage listStreams(StreamRange range, int count, long[] watermarks)
            throws IOException {
        List<ListedStream> found = new ArrayList<>();
        int pages = 0;
        for (byte[] prefix : user.prefixesWithin(range.prefix())) {
            StreamRange rest = new StreamRange(prefix, range.after());
            boolean hasMore = true;
            while (hasMore && found.size() <= count) {
                if (pages > 0) {
                    LongRead.requireWanted();
                }
                StreamPage page =
                        reader.listStreams(rest, Math.max(count + 1, MIN_LISTED), watermarks);
                page.streams().stream()
                        .filter(stream -> user.sees(stream.streamId()))
                        .forEach(found::add);
                hasMore = page.hasMore();
                if (hasMore && ++pages > PATIENCE_PAGES) {
                    if (!found.isEmpty() && found.size() <= count) {
                        return new StreamPage(found, page.goesOnAfter());
                    }
                    requirePatience(pages);
                }
                rest = hasMore ? rest.after(page.goesOnAfter().orElseThrow().utf8()) : rest;
            }
        }
        return StreamPage.merge(List.of(new StreamPage(found, Optional.empty())), count);
    }

    /**
     * Subtracts the server's own streams from the total if the user may see all others. Otherwise
     * the streams are counted one by one, and so are those with a prefix whose events are grouped.
     */
    @Override
    public EventCounts countEvents(byte[] prefix, EventGrouping by, long[] watermarks)
            throws IOException {
        if (!LongRead.hasOwnThread()) {
            throw new ElsewhereException(); // the check of many streams may take long
        }
        if ((prefix.length > 0 && by != EventGrouping.NONE) || !user.seesEveryStream()) {
            return EventReader.super.countEvents(prefix, by, watermarks);
        }
        byte[] hidden = StoredUsers.STREAM.utf8();
        EventTally tally = new EventTally();
        tally.add(reader.countEvents(prefix, by, watermarks));
        if (prefix.length <= hidden.length
                && Arrays.equals(prefix, 0, prefix.length, hidden, 0, prefix.length)) {
            tally.subtract(reader.countEvents(hidden, by, watermarks));
            tally.add(EventReader.super.countEvents(hidden, by, watermarks)); // that begin like it
        }
        return tally.counts();
    }

    private static void requirePatience(int pages) throws IOException {
        if (pages > MAX_PAGES) {
            throw new IOException(
                    "too many streams had to be scanned: narrow the search with PREFIX");
        }
        if (!LongRead.hasOwnThread()) {
            throw new ElsewhereException();
        }
    }

    private final class Scan {
        private final StreamNameBuffer name = new StreamNameBuffer();
        private final EventVisitor visitor;
        private final boolean hasOwnThread = LongRead.hasOwnThread();
        private boolean hasGivenUp;
        private long missing;
        private long hiddenInRow;

        Scan(long count, EventVisitor visitor) {
            this.missing = count;
            this.visitor = visitor;
        }

        /** Throws if the scan has given up. */
        void requireEnd() throws IOException {
            if (hasGivenUp) {
                LongRead.requireWanted();
                throw new ElsewhereException();
            }
        }

        boolean onEvent(EventView event) {
            if (!name.isSeenBy(user, event)) {
                hiddenInRow++;
                hasGivenUp =
                        hiddenInRow >= PATIENCE_EVENTS && (!hasOwnThread || LongRead.isAbandoned());
                return !hasGivenUp;
            }
            hiddenInRow = 0;
            boolean goesOn = visitor.onEvent(event);
            missing--;
            return goesOn && missing > 0;
        }
    }
}
