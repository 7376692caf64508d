package io.sierra.tools.imports;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.EventLine;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.UUID;
import org.agrona.collections.Long2LongHashMap;

/**
 * Generates deterministic event ids for lines that have none. An id is derived from the source
 * name, the line's contents and the number of identical lines before it, so importing the same file
 * again adds nothing.
 *
 * <p>Each line takes 16 bytes of memory. Different lines whose hashes collide share an occurrence
 * counter. That changes their ids, but the ids remain distinct and reproducible.
 */
final class EventIdGenerator {
    private static final int ENTRY_BYTES = 2 * Long.BYTES;

    private final byte[] source;
    private final PartitionKeyRule keyRule;
    private final Long2LongHashMap occurrences = new Long2LongHashMap(0);
    private final MessageDigest sha256 = newSha256();

    /**
     * Creates a generator for one file. The {@code source} name distinguishes identical lines in
     * different files; an empty name gives the ids of older releases.
     */
    EventIdGenerator(String source, PartitionKeyRule keyRule) {
        this.source = source.getBytes(StandardCharsets.UTF_8);
        this.keyRule = keyRule;
    }

    /**
     * Returns the id for a line (without terminator); throws if the heap is too small.
     *
     * @param isUnique true if an identical line is the same event, because it has the same version
     */
    UUID of(EventLine event, ChunkedBuffer line, boolean isUnique) {
        sha256.update(event.streamId().utf8());
        sha256.update((byte) 0); // separator: no stream id contains a zero byte
        line.addTo(sha256);
        byte[] content = sha256.digest();
        long hash = ByteBuffer.wrap(content).getLong();
        long occurrence = occurrences.get(hash);
        if (!isUnique) {
            if (occurrence == 0) {
                requireHeapSpace();
            }
            occurrences.put(hash, occurrence + 1);
        }

        sha256.update(content);
        sha256.update(ByteBuffer.allocate(Long.BYTES).putLong(occurrence).array());
        return EventId.derive(sha256.digest(source), event.keyBy(keyRule).hash()).toUuid();
    }

    /** Returns false if an application or the server has generated the id. */
    static boolean mayBeDerived(String id) {
        return UUID.fromString(id).version() == 8;
    }

    /** Fails with a clear message if growing the table would run out of heap. */
    private void requireHeapSpace() {
        long grownBytes = 3L * occurrences.capacity() * ENTRY_BYTES; // the old and the new table
        boolean isFull = occurrences.size() >= occurrences.resizeThreshold();
        if (isFull && grownBytes > HeapBudgetPlan.CURRENT.heapBytes() / 4 * 3) {
            throw new CommandFailedException(
                    "out of memory after %,d lines without event_id; increase the heap, for example with SIERRA_HEAP=4g,"
                                    .formatted(occurrences.size())
                            + " and run the same import again to resume it");
        }
    }

    static MessageDigest newSha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM does not provide SHA-256", e);
        }
    }
}
