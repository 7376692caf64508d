package io.sierra.server.connection;

import static io.sierra.storage.read.EventFieldCopier.metadataOf;
import static io.sierra.storage.read.EventFieldCopier.partitionKeyOf;
import static io.sierra.storage.read.EventFieldCopier.payloadOf;
import static io.sierra.storage.read.EventFieldCopier.streamIdOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds detail to the error for an append that reuses an event id: how the append differs from the
 * stored transaction with that id. The leader reports only the conflict, so the client's node reads
 * that transaction.
 *
 * @param difference completes "event … already exists in stream … at version …"
 * @param streams the streams that a user must be able to read to learn the difference
 */
record EventIdConflictExplanation(String difference, List<StreamId> streams) {
    /** The words of the plain error that a difference replaces. */
    private static final String UNEXPLAINED = " with other content";

    /** Stands for the part that differs if the stored transaction has no event at a position. */
    private static final String MISSING = "missing";

    /** Returns the error with the difference, if the user may know it. */
    String addTo(String error, @Nullable User limits) {
        int start = error.lastIndexOf(UNEXPLAINED);
        return start < 0 || (limits != null && !streams.stream().allMatch(limits::mayRead))
                ? error
                : error.substring(0, start)
                        + difference
                        + error.substring(start + UNEXPLAINED.length());
    }

    /** Blocks. Returns null if the stored transaction cannot be read. */
    static @Nullable EventIdConflictExplanation find(
            Failure.EventIdConflict conflict, Command.Write write, Node node) throws IOException {
        int partitionId = node.partitioning().partitionOf(write.partitionKey());
        if (node.awaitLatestEnd(partitionId) != null) {
            return null;
        }
        EventReader reader = node.reader().withoutRetries();
        long end = reader.watermark(partitionId);
        ScanRange version = ScanRange.ascending(conflict.streamVersion(), conflict.streamVersion());
        Place place =
                FirstEventReader.readFromStream(
                                reader,
                                conflict.streamId(),
                                write.partitionKey(),
                                version,
                                end,
                                Place::of)
                        .orElse(null);
        if (place == null) {
            boolean[] hasOtherKey = {false};
            var _ =
                    reader.get(
                            conflict.id(),
                            stored -> {
                                hasOtherKey[0] =
                                        stored.partitionId() == partitionId
                                                && !partitionKeyOf(stored)
                                                        .equals(write.partitionKey());
                                return false;
                            });
            return hasOtherKey[0]
                    ? new EventIdConflictExplanation(
                            UNEXPLAINED + ": the partition key differs",
                            List.of(conflict.streamId()))
                    : null;
        }
        List<NewEvent> events = write.events();
        int index = events.stream().map(NewEvent::id).toList().indexOf(place.id());
        if (index < 0) {
            return null;
        }
        String difference = null;
        for (int i = 0; i < events.size() && difference == null; i++) {
            NewEvent event = events.get(i);
            long sequence = place.sequence() - index + i;
            String part =
                    sequence < 0
                            ? MISSING
                            : FirstEventReader.readFromPartition(
                                            reader,
                                            partitionId,
                                            ScanRange.ascending(sequence, sequence),
                                            end,
                                            stored ->
                                                    Place.of(stored)
                                                                    .transaction()
                                                                    .equals(place.transaction())
                                                            ? partThatDiffers(event, stored)
                                                            : null)
                                    .orElse(MISSING);
            difference = part.isEmpty() ? null : describe(part, event, i == index);
        }
        if (difference == null) {
            difference =
                    !conflict.id().equals(place.id()) // see DeadlineAppendDeduplicator
                            ? ", but an expected version or a timestamp of its transaction differs"
                            : ", but its transaction has more events or deadlines than this"
                                    + " request";
        }
        return new EventIdConflictExplanation(
                difference,
                Stream.concat(
                                Stream.of(conflict.streamId()),
                                events.stream().map(NewEvent::streamId))
                        .map(Deadline::streamOf)
                        .distinct()
                        .toList());
    }

    private record Place(EventId id, long sequence, UUID transaction) {
        static Place of(EventView event) {
            return new Place(
                    new EventId(
                            event.eventIdMostSignificantBits(),
                            event.eventIdLeastSignificantBits()),
                    event.partitionSequence(),
                    new UUID(
                            event.transactionIdMostSignificantBits(),
                            event.transactionIdLeastSignificantBits()));
        }
    }

    private static String describe(String part, NewEvent event, boolean hasTheId) {
        String subject =
                Deadline.isCreatedHere(event)
                        ? "the deadline (ELATER) of stream " + Deadline.streamOf(event.streamId())
                        : "the event %s of stream %s"
                                .formatted(new String(event.name(), UTF_8), event.streamId());
        if (hasTheId) {
            return "%s: the %s differs".formatted(UNEXPLAINED, part);
        }
        return part.equals(MISSING)
                ? ", but its transaction does not have %s at that position".formatted(subject)
                : ", but in its transaction %s has another %s".formatted(subject, part);
    }

    /** Returns an empty string if the events are equal. Erased contents match anything. */
    private static String partThatDiffers(NewEvent event, EventView stored) {
        if (!event.streamId().equals(streamIdOf(stored))) {
            return "stream id";
        }
        if (event.id() != null && !event.id().equals(Place.of(stored).id())) {
            return "event id";
        }
        boolean isDeadline = Deadline.isCreatedHere(event);
        if (!Arrays.equals(event.name(), stored.storedName())) {
            return isDeadline ? "due time" : "event name";
        }
        if (stored.isErased()) {
            return "";
        }
        Deadline wanted = isDeadline ? Deadline.parse(event.payload()) : null;
        Deadline found = isDeadline ? Deadline.parse(payloadOf(stored)) : null;
        if (wanted != null && found != null) {
            return wanted.millis() != found.millis() || wanted.isRelative() != found.isRelative()
                    ? "due time"
                    : !Arrays.equals(wanted.name(), found.name())
                            ? "event name"
                            : contentThatDiffers(
                                    wanted.payload(),
                                    found.payload(),
                                    wanted.metadata(),
                                    found.metadata());
        }
        return isDeadline
                ? ""
                : contentThatDiffers(
                        event.payload(), payloadOf(stored), event.metadata(), metadataOf(stored));
    }

    private static String contentThatDiffers(
            byte[] payload, byte[] storedPayload, byte[] metadata, byte[] storedMetadata) {
        return !Arrays.equals(payload, storedPayload)
                ? "payload"
                : !Arrays.equals(metadata, storedMetadata) ? "metadata" : "";
    }
}
