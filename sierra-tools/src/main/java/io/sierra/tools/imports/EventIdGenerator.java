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
import java.util.Objects;
import java.util.UUID;
import org.agrona.collections.Long2LongHashMap;

/**
 * Generates deterministic event ids for lines that have none. An id is derived from {@code
 * --source}, the line's contents and the number of identical lines before it, so importing the same
 * lines again adds nothing, whatever the file is called.
 *
 * <p>Without a source, a line with a version gets a {@link VersionedEventId}, which depends only on
 * the imported fields. Without a source, a version or a time, the first line of each stream gets an
 * id that it would not have in any other place. A file that begins with the last lines of another
 * file therefore does not look like a part of that file.
 *
 * <p>Each line takes 16 bytes of memory. Different lines whose hashes collide share an occurrence
 * counter. That changes their ids, but the ids remain distinct and reproducible.
 */
final class EventIdGenerator {
    /** The typical memory for a line while the table grows. */
    static final int LINE_BYTES = 48;

    private static final int ENTRY_BYTES = 2 * Long.BYTES;

    /** Replaces the number of identical lines for the first line of a stream. */
    private static final long FIRST_OF_STREAM = -1;

    private final ImportOptions options;
    private final byte[] source;
    private final PartitionKeyRule keyRule;
    private final Long2LongHashMap occurrences = new Long2LongHashMap(0);
    private final MessageDigest sha256 = newSha256();

    /** Creates a generator for one pass over a file. */
    EventIdGenerator(ImportOptions options, PartitionKeyRule keyRule) {
        this.options = options;
        this.source =
                Objects.requireNonNullElse(options.source(), "").getBytes(StandardCharsets.UTF_8);
        this.keyRule = keyRule;
    }

    /** Returns the id for a line (without terminator); throws if the heap is too small. */
    UUID of(EventLine event, ChunkedBuffer line) {
        sha256.update(event.streamId().utf8());
        sha256.update((byte) 0); // separator: no stream id contains a zero byte
        boolean recordsVersion = event.streamVersion() >= 0 && options.source() == null;
        if (recordsVersion) {
            addFields(event);
        } else {
            line.addTo(sha256);
        }
        byte[] content = sha256.digest();
        long hash = ByteBuffer.wrap(content).getLong();
        long occurrence;
        if (options.checksVersionOf(event)) {
            occurrence = 0; // an identical line has the same version, so it is the same event
        } else if (options.isAnonymous(event) && count(event.streamHash()) == 0) {
            occurrence = FIRST_OF_STREAM;
        } else {
            occurrence = count(hash);
        }
        sha256.update(content);
        sha256.update(ByteBuffer.allocate(Long.BYTES).putLong(occurrence).array());
        byte[] digest = sha256.digest(source);
        int partitionHash = event.keyBy(keyRule).hash();
        return recordsVersion
                ? VersionedEventId.of(digest, event, partitionHash)
                : EventId.derive(digest, partitionHash).toUuid();
    }

    private void addFields(EventLine event) {
        byte[] name = event.name().getBytes(StandardCharsets.UTF_8);
        sha256.update(
                ByteBuffer.allocate(3 * Long.BYTES + 2 * Integer.BYTES)
                        .putLong(event.streamHash())
                        .putLong(event.streamVersion())
                        .putLong(Objects.requireNonNullElse(event.timestampMillis(), -1L))
                        .putInt(name.length)
                        .putInt(event.payload().length)
                        .array());
        sha256.update(name);
        sha256.update(event.payload());
        sha256.update(event.metadata());
    }

    /** Counts a hash, and returns how often it was counted before. */
    private long count(long hash) {
        long before = occurrences.get(hash);
        if (before == 0) {
            requireHeapSpace();
        }
        occurrences.put(hash, before + 1);
        return before;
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
