package io.sierra.storage.erase;

import io.sierra.protocol.id.StreamId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Orders that name a stream, found by it. Most streams have one or two, and a list of these takes
 * far less memory than {@link ErasuresOfStream}. One thread at a time may change them.
 */
final class ErasuresByStream {
    private static final int MAX_LISTED = 8;

    private final Map<StreamId, Orders> streams = new ConcurrentHashMap<>();

    /**
     * Orders of one stream.
     *
     * @param listed the first ones
     * @param more null unless there were too many for the list
     */
    private record Orders(List<Erasure> listed, @Nullable ErasuresOfStream more) {
        static final Orders NONE = new Orders(List.of(), null);
    }

    /** Returns whether it is new. */
    boolean add(Erasure order) {
        Orders known = streams.getOrDefault(order.streamId(), Orders.NONE);
        if (known.listed.stream().anyMatch(other -> isSame(other, order))) {
            return false;
        }
        if (known.more != null) {
            return known.more.add(order);
        }
        if (known.listed.size() < MAX_LISTED) {
            List<Erasure> listed = Stream.concat(known.listed.stream(), Stream.of(order)).toList();
            streams.put(order.streamId(), new Orders(listed, null));
        } else {
            ErasuresOfStream more = new ErasuresOfStream();
            more.add(order);
            streams.put(order.streamId(), new Orders(known.listed, more));
        }
        return true;
    }

    /** Returns whether it was there. */
    boolean remove(Erasure order) {
        Orders known = streams.getOrDefault(order.streamId(), Orders.NONE);
        List<Erasure> listed =
                known.listed.stream().filter(other -> !isSame(other, order)).toList();
        boolean isFound =
                listed.size() < known.listed.size()
                        || (known.more != null && known.more.remove(order));
        if (listed.isEmpty() && (known.more == null || known.more.isEmpty())) {
            streams.remove(order.streamId());
        } else {
            streams.put(order.streamId(), new Orders(listed, known.more));
        }
        return isFound;
    }

    /** An order that has given way to another leader's may have had the number of a later one. */
    private static boolean isSame(Erasure one, Erasure other) {
        return one.partitionId() == other.partitionId()
                && one.number() == other.number()
                && one.firstVersion() == other.firstVersion()
                && one.lastVersion() == other.lastVersion();
    }

    boolean isEmpty() {
        return streams.isEmpty();
    }

    /** Streams that they name; a view. */
    Set<StreamId> streams() {
        return Collections.unmodifiableSet(streams.keySet());
    }

    /** Whether one of them names this event. */
    boolean concern(StreamId stream, int partitionId, long version, long sequence) {
        Orders known = streams.getOrDefault(stream, Orders.NONE);
        for (int i = 0; i < known.listed.size(); i++) {
            if (known.listed.get(i).concerns(partitionId, version, sequence)) {
                return true;
            }
        }
        return known.more != null && known.more.concern(partitionId, version, sequence);
    }
}
