package io.sierra.storage.erase;

import io.sierra.protocol.id.StreamId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Orders that name a stream, found by it. Most streams have one or two, and a list of these takes
 * far less memory than {@link ErasuresOfStream}. One thread at a time may change them.
 */
final class ErasuresByStream {
    private static final int MAX_LISTED = 8;

    private final Map<Name, Orders> streams = new ConcurrentHashMap<>();

    /**
     * Key of a stream. Readers look up each event, and the id's own hash costs a SHA-1. Being
     * comparable keeps the map fast when names are chosen to collide.
     */
    private record Name(StreamId id) implements Comparable<Name> {
        @Override
        public boolean equals(Object other) {
            return other instanceof Name name && id.equals(name.id);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(id.utf8());
        }

        @Override
        public int compareTo(Name other) {
            return Arrays.compare(id.utf8(), other.id.utf8());
        }
    }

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
        Name name = new Name(order.streamId());
        Orders known = streams.getOrDefault(name, Orders.NONE);
        if (known.listed.stream().anyMatch(other -> isSame(other, order))) {
            return false;
        }
        if (known.more != null) {
            return known.more.add(order);
        }
        if (known.listed.size() < MAX_LISTED) {
            List<Erasure> listed = Stream.concat(known.listed.stream(), Stream.of(order)).toList();
            streams.put(name, new Orders(listed, null));
        } else {
            ErasuresOfStream more = new ErasuresOfStream();
            more.add(order);
            streams.put(name, new Orders(known.listed, more));
        }
        return true;
    }

    /** Returns whether it was there. */
    boolean remove(Erasure order) {
        Name name = new Name(order.streamId());
        Orders known = streams.getOrDefault(name, Orders.NONE);
        List<Erasure> listed =
                known.listed.stream().filter(other -> !isSame(other, order)).toList();
        boolean isFound =
                listed.size() < known.listed.size()
                        || (known.more != null && known.more.remove(order));
        if (listed.isEmpty() && (known.more == null || known.more.isEmpty())) {
            streams.remove(name);
        } else {
            streams.put(name, new Orders(listed, known.more));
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

    /** Whether they name a stream. */
    boolean has(StreamId stream) {
        return streams.containsKey(new Name(stream));
    }

    /** Streams that they name, so many at most. */
    List<StreamId> streams(int limit) {
        return streams.keySet().stream().limit(limit).map(Name::id).toList();
    }

    /** Whether a tombstone with a number below {@code endNumber} covers this event. */
    boolean concern(StreamId stream, int partitionId, long version, long sequence, long endNumber) {
        Orders known = streams.getOrDefault(new Name(stream), Orders.NONE);
        for (int i = 0; i < known.listed.size(); i++) {
            Erasure tombstone = known.listed.get(i);
            if (tombstone.number() < endNumber
                    && tombstone.concerns(partitionId, version, sequence)) {
                return true;
            }
        }
        return known.more != null && known.more.concern(partitionId, version, sequence, endNumber);
    }
}
