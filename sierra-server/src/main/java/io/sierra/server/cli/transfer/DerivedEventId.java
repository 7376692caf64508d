package io.sierra.server.cli.transfer;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.tool.CommandFailedException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.UUID;
import org.agrona.collections.Long2LongHashMap;

/**
 * Ids for the events of a file that names none. They are made from the file's source, the line's
 * content and the number of equal lines before it. The same file gives the same ids, so importing
 * it again adds nothing.
 *
 * <p>Each line takes 16 bytes of memory. Two different lines that share a hash only share a
 * counter. That changes their ids, but they stay different, and the same in every run.
 */
final class DerivedEventId {
    private static final int ENTRY_BYTES = 2 * Long.BYTES;

    private final byte[] source;
    private final KeyRule keyRule;
    private final Long2LongHashMap occurrences = new Long2LongHashMap(0);
    private final MessageDigest sha256 = newSha256();

    /**
     * Creates the ids of one file.
     *
     * @param source distinguishes its lines from equal ones of other files; empty as in older
     *     releases, which did not distinguish them
     * @param keyRule of the store
     */
    DerivedEventId(String source, KeyRule keyRule) {
        this.source = source.getBytes(StandardCharsets.UTF_8);
        this.keyRule = keyRule;
    }

    /**
     * The id of the event in this line.
     *
     * @param line its bytes in the file without the line's end
     * @throws CommandFailedException if the memory is too small for so many lines
     */
    UUID of(EventLine event, ByteBlocks line) {
        sha256.update(event.stream().getBytes(StandardCharsets.UTF_8));
        sha256.update((byte) 0); // no stream's name has it
        line.addTo(sha256);
        byte[] content = sha256.digest();
        long hash = ByteBuffer.wrap(content).getLong();
        long occurrence = occurrences.get(hash);
        if (occurrence == 0) {
            requireRoom();
        }
        occurrences.put(hash, occurrence + 1);

        sha256.update(content);
        sha256.update(ByteBuffer.allocate(Long.BYTES).putLong(occurrence).array());
        return EventId.derive(sha256.digest(source), hashOf(event)).toUuid();
    }

    /** Reports a full memory: growing the table would end the process without a message. */
    private void requireRoom() {
        long grownBytes = 3L * occurrences.capacity() * ENTRY_BYTES; // the old and the new table
        boolean isFull = occurrences.size() >= occurrences.resizeThreshold();
        if (isFull && grownBytes > Runtime.getRuntime().maxMemory() / 4 * 3) {
            throw new CommandFailedException(
                    "out of memory after %,d lines without event_id; increase the heap, for example with SIERRA_HEAP=4g,"
                                    .formatted(occurrences.size())
                            + " and run the same import again to resume it");
        }
    }

    private int hashOf(EventLine event) {
        UUID key = event.partitionKey();
        return key == null
                ? keyRule.keyOf(StreamId.of(event.stream())).hash()
                : PartitionKey.of(key).hash();
    }

    private static MessageDigest newSha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }
}
