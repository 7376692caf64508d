package io.sierra.storage.read;

import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.RedisGroupStateStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.protocol.version.TrimArgumentValidator;
import io.sierra.storage.erase.Tombstone;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Trims one stream, for the server and for the embedded store. A trim never removes the latest
 * checkpoint of a consumer group or processor, and a deletion also removes the events that are
 * appended meanwhile.
 *
 * @param id of the tombstone; null to let the store choose one
 */
public record StreamTrimOperation(StreamId streamId, PartitionKey key, @Nullable EventId id) {
    /** Part of the message for a deletion that would remove the latest checkpoint. */
    public static final String CHECKPOINT_STAYS = " has its latest positions and stays";

    /** Maximum conditional attempts to delete a stream, so that appends cannot starve it. */
    private static final int CHECKED_ATTEMPTS = 32;

    /** Creates a tombstone for the current log; returns null if there is nothing to remove. */
    @FunctionalInterface
    public interface TombstoneFactory {
        @Nullable NewTombstone create() throws IOException;
    }

    /** A tombstone and the result of appending it. */
    public record Outcome(NewTombstone tombstone, AppendResult result) {}

    /** Returns true if only the server may trim or erase this stream. */
    public static boolean isReserved(StreamId streamId, PartitionKey key) {
        return streamId.equals(SystemStreams.ERASED)
                || streamId.equals(SystemStreams.USERS)
                || SystemStreams.isOfRules(streamId, key)
                || RedisGroupStateStreams.contains(streamId);
    }

    /** Returns true if the stream holds deadline records, which only the server may remove. */
    public boolean hasDeadlineRecords(EventReader reader, long watermark) throws IOException {
        return DeadlineStreamContentKind.of(reader, streamId, key, watermark)
                == DeadlineStreamContentKind.RECORDS;
    }

    /**
     * Checks a version that a user passed for {@link #createTrimBefore}.
     *
     * @throws IllegalArgumentException if the version is beyond the stream's next version
     */
    public void requireVersionInRange(long version, EventReader reader, long watermark)
            throws IOException {
        long next = reader.streamVersion(streamId, key, watermark) + 1;
        Optional<String> problem = TrimArgumentValidator.problemOf(version, next);
        if (problem.isPresent()) {
            throw new IllegalArgumentException(problem.get());
        }
    }

    /** Creates the tombstone for the events before a version; null if there are none. */
    public @Nullable NewTombstone createTrimBefore(
            long version,
            EventReader reader,
            int partitionId,
            long watermark,
            @Nullable String user)
            throws IOException {
        long end =
                Math.min(
                        version,
                        CheckpointStreamNaming.lastCheckpointVersion(
                                reader, streamId, key, watermark));
        return ExpiryTombstoneFactory.createTrim(
                reader, partitionId, streamId, key, watermark, end, id, user);
    }

    /**
     * Creates the tombstone that deletes the stream and its snapshots; null if there is nothing to
     * delete.
     *
     * @throws IllegalArgumentException if the stream holds a checkpoint
     */
    public @Nullable NewTombstone createTrimAll(
            EventReader reader, int partitionId, long watermark, @Nullable String user)
            throws IOException {
        long checkpoint =
                CheckpointStreamNaming.lastCheckpointVersion(reader, streamId, key, watermark);
        if (checkpoint != Long.MAX_VALUE) {
            throw new IllegalArgumentException(
                    "event %d of stream %s%s: it is the latest checkpoint of a consumer group or processor, so the stream cannot be deleted; use ETRIM with KEEP 1 to remove the earlier events"
                            .formatted(checkpoint, streamId, CHECKPOINT_STAYS));
        }
        return ExpiryTombstoneFactory.createTrimAll(
                reader, partitionId, streamId, key, watermark, id, user);
    }

    /**
     * Appends a tombstone; returns null if the factory creates none. A deletion is conditional on
     * the stream's version, and is retried after a conflict. Otherwise an append that was based on
     * the deleted events could survive as the start of the next stream generation.
     */
    public static @Nullable Outcome appendTombstone(
            TombstoneFactory factory, BiFunction<NewTombstone, List<StreamCheck>, AppendResult> log)
            throws IOException {
        for (int attempt = 0; ; attempt++) {
            NewTombstone tombstone = factory.create();
            if (tombstone == null) {
                return null;
            }
            List<StreamCheck> checks = attempt < CHECKED_ATTEMPTS ? checksOf(tombstone) : List.of();
            AppendResult result = log.apply(tombstone, checks);
            if (checks.isEmpty()
                    || !(result instanceof AppendResult.Refused(Failure.WrongExpectedVersion _))) {
                return new Outcome(tombstone, result);
            }
        }
    }

    private static List<StreamCheck> checksOf(NewTombstone tombstone) {
        Tombstone parsed = Tombstone.parse(0, 0, 0, 0, tombstone.event().payload());
        return parsed != null && parsed.deletesStream()
                ? List.of(
                        new StreamCheck(
                                parsed.streamId(),
                                ExpectedVersion.at(tombstone.lastVersion()),
                                /* eventsBefore= */ 0))
                : List.of();
    }
}
