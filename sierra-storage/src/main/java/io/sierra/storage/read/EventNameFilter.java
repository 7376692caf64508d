package io.sierra.storage.read;

import io.sierra.protocol.event.NewEvent;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/** Tests whether an event's name is in a given set, without allocating. Not thread-safe. */
public final class EventNameFilter {
    /** The UTF-8 names, sorted by {@link Arrays#compare(byte[], byte[])}. */
    private final byte[][] names;

    private final ByteBuffer name = ByteBuffer.allocate(NewEvent.MAX_NAME_LENGTH_BYTES);

    /** Creates a set of UTF-8 names. */
    public EventNameFilter(List<byte[]> names) {
        this.names = names.toArray(byte[][]::new);
        Arrays.sort(this.names, Arrays::compare);
    }

    public boolean matches(EventView event) {
        event.copyName(name.clear());
        int low = 0;
        int high = names.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = compareTo(names[middle]);
            if (order == 0) {
                return true;
            }
            if (order > 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return false;
    }

    private int compareTo(byte[] wanted) {
        return Arrays.compare(name.array(), 0, name.position(), wanted, 0, wanted.length);
    }
}
