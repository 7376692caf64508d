package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.DeliveryMark;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.NewTombstone;
import java.io.IOException;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Generates every kind of expiry tombstone as a server would, and checks it against the model. */
public final class RandomTombstoneGenerator {
    private static final List<Expiry.Prefix> RULES =
            List.of(
                    new Expiry.Prefix("", List.of()),
                    new Expiry.Prefix("stream-1", List.of()),
                    new Expiry.Prefix("stream-", List.of("stream-0", "stream-2*")));

    private final RandomGenerator random;
    private final StoreModel model;

    public RandomTombstoneGenerator(RandomGenerator random, StoreModel model) {
        this.random = random;
        this.model = model;
    }

    /**
     * Returns a tombstone for a non-empty partition, or null if it would remove nothing. Most are
     * deliverable.
     */
    public @Nullable NewEvent next(EventReader reader, int partitionId) throws IOException {
        NewEvent trim = nextUnmarked(reader, partitionId);
        return trim == null || model.eventsIn(partitionId).size() % 4 == 0
                ? trim
                : DeliveryMark.addTo(trim);
    }

    private @Nullable NewEvent nextUnmarked(EventReader reader, int partitionId)
            throws IOException {
        List<StoredEvent> events = model.eventsIn(partitionId);
        String name = events.get(random.nextInt(events.size())).streamId();
        if (name.startsWith("$") || random.nextInt(8) == 0) {
            return prefix(partitionId, events.size());
        }
        List<StoredEvent> stream =
                events.stream().filter(event -> event.streamId().equals(name)).toList();
        PartitionKey key = stream.getLast().partitionKey();
        StreamId id = StreamId.of(name);
        long watermark = reader.watermark(partitionId);
        boolean isAll = random.nextInt(3) == 0;
        long before = isAll ? stream.size() : random.nextInt(stream.size() + 2);
        NewTombstone order =
                isAll
                        ? ExpiryTombstoneFactory.createTrimAll(
                                reader,
                                partitionId,
                                id,
                                key,
                                watermark,
                                /* id= */ null,
                                /* user= */ null)
                        : ExpiryTombstoneFactory.createTrim(
                                reader,
                                partitionId,
                                id,
                                key,
                                watermark,
                                before,
                                /* id= */ null,
                                /* user= */ null);
        assertThat(order == null ? 0 : order.eventCount())
                .as("events of %s before %d", name, before)
                .isEqualTo(
                        model.liveOf(stream).stream()
                                .filter(event -> event.streamVersion() < before)
                                .count());
        if (order == null) {
            return null;
        }
        assertThat(order.lastVersion()).isEqualTo(Math.min(before, stream.size()) - 1);
        return order.event();
    }

    private @Nullable NewEvent prefix(int partitionId, int events) {
        Expiry.Prefix rule = RULES.get(random.nextInt(RULES.size()));
        long first =
                model.tombstonesIn(partitionId).stream()
                        .filter(order -> rule.equals(order.expiry()))
                        .mapToLong(order -> order.lastSequence() + 1)
                        .max()
                        .orElse(0);
        long end = random.nextLong(first, events + 1L);
        return end == first
                ? null
                : ExpiryTombstoneFactory.createPrefixExpiry(
                        partitionId, rule.prefix(), rule.except(), first, end);
    }
}
