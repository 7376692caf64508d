package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.server.groups.GroupException;
import io.sierra.server.groups.SetAsideStreams;
import io.sierra.server.streams.StreamGroups;
import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.ExpiryOrders;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Makes the orders that trim single streams, and leaves what groups need. For one thread. */
final class Trims {
    private final Node node;
    private final StreamGroups workers;
    private final SetAsideStreams aside;

    /** Its last answer; null until an order needs one. */
    private @Nullable Map<SetAsideStreams.Place, Long> asideSequences;

    Trims(Node node, StreamGroups workers) {
        this.node = node;
        this.workers = workers;
        this.aside = new SetAsideStreams(node);
    }

    /** Begins a batch of orders, for which groups of partitions are read once at most. */
    void beginBatch() {
        asideSequences = null;
    }

    /** The first sequence that groups of partitions need of each stream that they set aside. */
    Map<SetAsideStreams.Place, Long> asideSequences() throws IOException, RetentionException {
        if (asideSequences == null) {
            try {
                asideSequences = aside.firstSequences();
            } catch (GroupException e) {
                throw new RetentionException("cannot read the consumer groups: " + e.getMessage());
            }
        }
        return asideSequences;
    }

    int partitionOf(KeyedStream stream) {
        return node.partitioning().partitionOf(stream.key());
    }

    long watermarkOf(KeyedStream stream) {
        return node.reader().watermark(partitionOf(stream));
    }

    /** Version that the next event of a stream gets. */
    long nextVersion(KeyedStream stream) throws IOException {
        return node.reader().streamVersion(stream.id(), stream.key(), watermarkOf(stream)) + 1;
    }

    /**
     * The order that takes the events before a version; null if there are not enough of them. It
     * leaves what groups still need.
     *
     * @param rule on which it rests; null for the server's own streams
     * @param fewest events that are worth the order
     */
    Orders.@Nullable Order before(
            @Nullable Rule rule, KeyedStream stream, long version, long fewest)
            throws IOException, RetentionException {
        Orders.Order order = regardlessOfGroups(rule, stream, version, fewest);
        if (order == null || rule == null) {
            return order;
        }
        long needed = Math.min(firstOfWorkers(rule, stream), firstSetAside(stream));
        return needed >= version ? order : regardlessOfGroups(rule, stream, needed, fewest);
    }

    private long firstSetAside(KeyedStream stream) throws IOException, RetentionException {
        Long sequence =
                asideSequences()
                        .get(
                                new SetAsideStreams.Place(
                                        partitionOf(stream), stream.id().toString()));
        return sequence == null ? Long.MAX_VALUE : firstVersionFrom(stream, sequence);
    }

    /** A client's wish spares undelivered entries, too; an operator's limit only those in work. */
    private long firstOfWorkers(Rule rule, KeyedStream stream) throws IOException {
        if (rule.keep() == Rule.Keep.ASKED) {
            return workers.unacknowledged(stream.id(), stream.key()).first();
        }
        // The leader need not ask others whether there are groups.
        return StreamGroups.hasLog(stream.id(), stream.key(), node.reader(), watermarkOf(stream))
                ? workers.unacknowledged(stream.id(), stream.key()).firstPending()
                : Long.MAX_VALUE;
    }

    private Orders.@Nullable Order regardlessOfGroups(
            @Nullable Rule rule, KeyedStream stream, long version, long fewest) throws IOException {
        if (version < fewest) {
            return null;
        }
        EraseOrder trim =
                ExpiryOrders.trim(
                        node.reader(),
                        partitionOf(stream),
                        stream.id(),
                        stream.key(),
                        watermarkOf(stream),
                        version,
                        /* id= */ null,
                        /* user= */ null);
        return trim == null || trim.events() < fewest
                ? null
                : Orders.Order.of(
                        rule, rule != null && rule.keep() == Rule.Keep.DAYS ? trim.byAge() : trim);
    }

    /** First version of a stream whose event is not before a sequence; the next one if all are. */
    long firstVersionFrom(KeyedStream stream, long sequence) throws IOException {
        long low = 0;
        long high = nextVersion(stream);
        while (low < high) {
            long middle = (low + high) >>> 1;
            long[] found = {Long.MAX_VALUE};
            var _ =
                    node.reader()
                            .scanStream(
                                    stream.id(),
                                    stream.key(),
                                    middle,
                                    high - 1,
                                    /* count= */ 1,
                                    watermarkOf(stream),
                                    event -> {
                                        found[0] = event.partitionSequence();
                                        return false;
                                    });
            if (found[0] < sequence) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
