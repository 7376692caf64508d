package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.internal.TrimDetails;
import io.sierra.storage.read.ElsewhereException;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventTally;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.ListIncompleteException;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.PartitionUnreachableException;
import io.sierra.storage.read.ReadAhead;
import io.sierra.storage.read.ReadHint;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads all partitions, on any node. Confirmed events never change, so this node's store answers a
 * read if it reaches up to the end that the read may see, and another node does otherwise; it does
 * not matter whether this node should have the partition.
 */
final class ClusterReader implements EventReader {
    private final Partitioning partitioning;
    private final EventReader store;
    private final KnownPartitions known;
    private final @Nullable OtherNodes others;
    private final Duration patience;
    private final EventReader nearby;
    private final EventReader withoutRetries;

    /**
     * Creates a reader that asks other nodes, too.
     *
     * @param patience longest wait of a read for them
     */
    ClusterReader(
            Partitioning partitioning,
            EventReader store,
            KnownPartitions known,
            OtherNodes others,
            Duration patience) {
        this.partitioning = partitioning;
        this.store = store;
        this.known = known;
        this.others = others;
        this.patience = patience;
        this.nearby = new ClusterReader(this, /* others= */ null);
        this.withoutRetries = new ClusterReader(this, others);
    }

    /** Creates a copy without patience. */
    private ClusterReader(ClusterReader patient, @Nullable OtherNodes others) {
        this.partitioning = patient.partitioning;
        this.store = patient.store;
        this.known = patient.known;
        this.others = others;
        this.patience = Duration.ZERO;
        this.nearby = others == null ? this : patient.nearby;
        this.withoutRetries = this;
    }

    private OtherNodes others() throws ElsewhereException {
        OtherNodes reachable = others;
        if (reachable == null) {
            throw new ElsewhereException();
        }
        return reachable;
    }

    private long endHere(int partitionId) {
        return known.commonEnd(partitionId, store.watermark(partitionId));
    }

    @Override
    public long watermark(int partitionId) {
        return Math.max(endHere(partitionId), known.endOf(partitionId));
    }

    @Override
    public boolean isNear(int partitionId) {
        return endHere(partitionId) >= known.endOf(partitionId);
    }

    @Override
    public EventReader nearby() {
        return nearby;
    }

    @Override
    public EventReader withoutRetries() {
        return withoutRetries;
    }

    /** Reads ahead in this node's store only. */
    @Override
    public ReadAhead readAhead() {
        return store.readAhead();
    }

    private boolean isHere(int partitionId, long watermark) {
        return watermark <= endHere(partitionId);
    }

    // ---- Pages

    /** Position of an event in a scan. */
    private interface Position {
        long of(EventPage event);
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
        int partitionId = partitioning.partitionOf(partitionKey);
        if (isHere(partitionId, watermark)) {
            return store.scanStream(streamId, partitionKey, range, count, watermark, visitor);
        }
        Question.Part part = new Question.Part(partitionId, watermark);
        return scan(
                range,
                count,
                visitor,
                (rest, left) -> new Question.StreamEvents(part, streamId, partitionKey, rest, left),
                EventPage::streamVersion);
    }

    @Override
    public long scanPartition(
            int partitionId, ScanRange range, long count, long watermark, EventVisitor visitor)
            throws IOException {
        if (isHere(partitionId, watermark)) {
            return store.scanPartition(partitionId, range, count, watermark, visitor);
        }
        if (range.first() >= watermark) {
            return ScanRange.NO_MORE;
        }
        Question.Part part = new Question.Part(partitionId, watermark);
        return scan(
                range,
                count,
                visitor,
                (rest, left) -> new Question.PartitionEvents(part, rest, left),
                EventPage::partitionSequence);
    }

    @Override
    public ExpiredRange expiredRange(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        // As for a scan: a copy that lags may not have the orders.
        long watermark = Math.max(endSequence, watermark(partitionId));
        if (isHere(partitionId, watermark)) {
            return store.expiredRange(partitionId, firstSequence, endSequence);
        }
        Question question =
                new Question.Gone(
                        new Question.Part(partitionId, watermark), firstSequence, endSequence);
        return ExpiredRangeCodec.read(new MessageReader(others().ask(question, patience).events()));
    }

    /** Makes the question for the rest of a range. */
    private interface RestOfRange {
        Question of(ScanRange rest, long count);
    }

    /**
     * Scans a range; returns where it goes on, or {@link ScanRange#NO_MORE}. If not all events are
     * wanted, one node is asked once: it has read as many as a page may cost.
     */
    private long scan(
            ScanRange range, long count, EventVisitor visitor, RestOfRange rest, Position position)
            throws IOException {
        ScanRange wanted = range;
        long left = count;
        while (true) {
            Answer.Found answer = others().ask(rest.of(wanted, left), patience);
            EventPage page = new EventPage(answer.events());
            while (page.next()) {
                left = visitor.onEvent(page) ? left - 1 : 0;
                if (left == 0) {
                    return page.next() ? position.of(page) : answer.value();
                }
            }
            if (answer.value() == ScanRange.NO_MORE
                    || left == 0
                    || !range.selection().isEverything()) {
                return answer.value();
            }
            wanted = wanted.from(answer.value());
        }
    }

    // ---- Look-ups

    @Override
    public long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return streamVersion(streamId, partitionKey, watermark, ReadHint.NONE);
    }

    @Override
    public long streamVersion(
            StreamId streamId, PartitionKey partitionKey, long watermark, ReadHint hint)
            throws IOException {
        int partitionId = partitioning.partitionOf(partitionKey);
        if (isHere(partitionId, watermark)) {
            return store.streamVersion(streamId, partitionKey, watermark, hint);
        }
        Question.Part part = new Question.Part(partitionId, watermark);
        return others().ask(new Question.LastVersion(part, streamId, partitionKey), patience)
                .value();
    }

    @Override
    public long lifeStart(StreamId streamId, PartitionKey partitionKey) throws IOException {
        return lifeStart(streamId, partitionKey, watermark(partitioning.partitionOf(partitionKey)));
    }

    @Override
    public TrimDetails trimHistory(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        int partitionId = partitioning.partitionOf(partitionKey);
        if (isHere(partitionId, watermark)) {
            return store.trimHistory(streamId, partitionKey, watermark);
        }
        try {
            Question.Part part = new Question.Part(partitionId, watermark);
            Answer.Found answer =
                    others().ask(new Question.TrimHistory(part, streamId, partitionKey), patience);
            return new TrimDetails(
                    answer.value(),
                    new MessageReader(answer.events()).int64(),
                    /* isByAge= */ false);
        } catch (OlderReleaseException _) {
            return TrimDetails.NONE;
        }
    }

    @Override
    public long lifeStart(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        int partitionId = partitioning.partitionOf(partitionKey);
        if (isHere(partitionId, watermark)) {
            return store.lifeStart(streamId, partitionKey, watermark);
        }
        try {
            Question question =
                    new Question.LifeStart(
                            new Question.Part(partitionId, watermark), streamId, partitionKey);
            return others().ask(question, patience).value();
        } catch (OlderReleaseException _) {
            return 0; // nothing is trimmed while such a node takes part
        }
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) throws IOException {
        return get(id, ReadHint.NONE, visitor);
    }

    @Override
    public boolean get(EventId id, ReadHint hint, EventVisitor visitor) throws IOException {
        int named = partitioning.partitionNamedBy(id);
        if (!isNear(named) && find(id, List.of(wholeOf(named)), visitor)) {
            return true;
        }
        IOException notServed = null;
        try {
            // A copy that lags may not know that the event is erased, and its id need not name it.
            int[] lagging = {-1};
            boolean isHere =
                    store.get(
                            id,
                            hint,
                            event -> {
                                lagging[0] = isNear(event.partitionId()) ? -1 : event.partitionId();
                                return lagging[0] < 0 && visitor.onEvent(event);
                            });
            if (isHere) {
                return lagging[0] < 0 || find(id, List.of(wholeOf(lagging[0])), visitor);
            }
        } catch (PartitionLoadingException | PartitionFailedException e) {
            notServed = e; // it may be elsewhere
        }
        List<Question.Part> elsewhere = new ArrayList<>();
        for (int partitionId = 0; partitionId < partitioning.partitionCount(); partitionId++) {
            if (partitionId != named && !isNear(partitionId)) {
                elsewhere.add(wholeOf(partitionId));
            }
        }
        if (find(id, elsewhere, visitor)) {
            return true;
        }
        if (notServed != null) {
            throw notServed;
        }
        return false;
    }

    private Question.Part wholeOf(int partitionId) {
        return new Question.Part(partitionId, watermark(partitionId));
    }

    private boolean find(EventId id, List<Question.Part> parts, EventVisitor visitor)
            throws IOException {
        if (parts.isEmpty()) {
            return false;
        }
        Answer.Found answer =
                others().search(parts, asked -> new Question.FindEvent(asked, id), patience);
        EventPage page = new EventPage(answer.events());
        if (!page.next()) {
            return false;
        }
        // A client that has seen an event must see it in its partition, too.
        var _ = known.raiseEnd(page.partitionId(), page.partitionSequence() + 1);
        var _ = visitor.onEvent(page);
        return true;
    }

    @Override
    public boolean hasStream(StreamId streamId, long[] watermarks) throws IOException {
        long[] here = watermarks.clone();
        List<Question.Part> elsewhere = takeElsewhere(here);
        IOException notServed = null;
        try {
            if (store.hasStream(streamId, here)) {
                return true;
            }
        } catch (PartitionLoadingException | PartitionFailedException e) {
            notServed = e; // it may be elsewhere
        }
        OtherNodes.Search question = asked -> new Question.FindStream(asked, streamId);
        if (!elsewhere.isEmpty() && others().search(elsewhere, question, patience).value() > 0) {
            return true;
        }
        if (notServed != null) {
            throw notServed;
        }
        return false;
    }

    // ---- Lists

    @Override
    public StreamPage listStreams(StreamRange range, int count, long[] watermarks)
            throws IOException {
        long[] here = watermarks.clone();
        List<Question.Part> elsewhere = takeElsewhere(here);
        if (elsewhere.isEmpty()) {
            return store.listStreams(range, count, here);
        }
        List<StreamPage> pages = new ArrayList<>();
        for (MessageReader page :
                listElsewhere(elsewhere, asked -> new Question.ListStreams(asked, range, count))) {
            pages.add(StreamPageCodec.read(page));
        }
        pages.add(store.listStreams(range, count, here));
        return StreamPage.merge(pages, count);
    }

    /** Goes through the streams with a prefix only where the stores cannot tell their sums. */
    @Override
    public EventCounts countEvents(byte[] prefix, EventGrouping by, long[] watermarks)
            throws IOException {
        if (prefix.length == 0) {
            return addUp(prefix, by, watermarks, asked -> new Question.CountEvents(asked, by));
        }
        if (by != EventGrouping.NONE) {
            return EventReader.super.countEvents(prefix, by, watermarks);
        }
        try {
            return addUp(prefix, by, watermarks, asked -> new Question.CountPrefix(asked, prefix));
        } catch (OlderReleaseException _) {
            return EventReader.super.countEvents(prefix, by, watermarks);
        }
    }

    /** Counts each partition on one node, even if others have a copy of it. */
    private EventCounts addUp(
            byte[] prefix, EventGrouping by, long[] watermarks, OtherNodes.Search question)
            throws IOException {
        long[] here = watermarks.clone();
        List<Question.Part> elsewhere = takeElsewhere(here);
        EventTally tally = new EventTally();
        if (!elsewhere.isEmpty()) {
            listElsewhere(elsewhere, question)
                    .forEach(counts -> tally.add(EventCountsCodec.read(counts)));
        }
        tally.add(store.countEvents(prefix, by, here));
        return tally.counts();
    }

    /**
     * Takes out partitions that are not here, or have more here than others know: lists have all of
     * a store. Their watermarks become 0.
     */
    private List<Question.Part> takeElsewhere(long[] watermarks) {
        List<Question.Part> elsewhere = new ArrayList<>();
        for (int partitionId = 0; partitionId < watermarks.length; partitionId++) {
            if (!isHere(partitionId, watermarks[partitionId]) || known.isInConflict(partitionId)) {
                elsewhere.add(new Question.Part(partitionId, watermarks[partitionId]));
                watermarks[partitionId] = 0;
            }
        }
        return elsewhere;
    }

    /** Lists of other nodes, from their catalogues. */
    private List<MessageReader> listElsewhere(List<Question.Part> parts, OtherNodes.Search question)
            throws IOException {
        List<MessageReader> lists = new ArrayList<>();
        for (Answer.Found answer : askForLists(parts, question)) {
            if (answer.value() < 0) {
                int bucketId = partitioning.bucketOf(parts.getFirst().partitionId());
                throw new ListIncompleteException(bucketId, (int) -answer.value());
            }
            lists.add(new MessageReader(answer.events()));
        }
        return lists;
    }

    private List<Answer.Found> askForLists(List<Question.Part> parts, OtherNodes.Search question)
            throws IOException {
        try {
            return others().askAll(parts, question, patience);
        } catch (PartitionUnreachableException e) {
            // Nodes of older versions say in words that they do not know the question.
            if (String.valueOf(e.getMessage()).contains(MessageReader.UNKNOWN_QUESTION)) {
                throw new IOException(
                        "cannot list streams: another node runs an older version that does not"
                                + " support it",
                        e);
            }
            throw e;
        }
    }
}
