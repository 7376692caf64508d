package io.sierra.storage.testing;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Generates appends with right and wrong versions, retries, id conflicts and extreme sizes. */
public final class AppendGenerator {
    private static final int MAX_STREAMS = 12;
    private static final int KEYS = 3;
    private static final int REPEATED_BYTES = 40;
    private static final int MAX_REMEMBERED = 200;

    public record Append(PartitionKey key, List<NewEvent> events) {
        @Override
        public String toString() {
            return events.stream()
                    .map(event ->
                            "%s %s %s %d+%d+%d bytes"
                                    .formatted(
                                            event.streamId(),
                                            event.id(),
                                            event.expectedVersion(),
                                            event.name().length,
                                            event.metadata().length,
                                            event.payload().length))
                    .toList()
                    .toString();
        }
    }

    private final RandomGenerator random;
    private final Partitioning partitioning;
    private final StoreModel model;
    private final List<Append> earlier = new ArrayList<>();
    private final int streams;
    private boolean hasSnapshots;
    private boolean isCompressible;
    private long nextId;
    private long nextPayload;

    public AppendGenerator(RandomGenerator random, Partitioning partitioning, StoreModel model) {
        this.random = random;
        this.partitioning = partitioning;
        this.model = model;
        this.streams = random.nextInt(1, MAX_STREAMS);
    }

    /** From now on, also generates appends to snapshot streams. */
    public void addSnapshots() {
        hasSnapshots = true;
    }

    /** From now on, most payloads repeat their unique start, which dictionaries then pick up. */
    public void makeCompressible() {
        isCompressible = true;
    }

    /** Returns a new append to the partition, or a retry of an earlier append to its bucket. */
    public Append next(int partitionId) {
        if (!earlier.isEmpty() && random.nextInt(5) == 0) {
            Append append = earlier.get(random.nextInt(earlier.size()));
            int bucketId = partitioning.bucketOf(partitioning.partitionOf(append.key()));
            if (bucketId == partitioning.bucketOf(partitionId)) {
                return repeat(append, partitionId);
            }
        }
        List<NewEvent> events = new ArrayList<>();
        int count = random.nextInt(3) == 0 ? random.nextInt(2, 6) : 1;
        for (int i = 0; i < count; i++) {
            events.add(event(count));
        }
        return new Append(keyFor(events.getFirst(), partitionId), events);
    }

    /** Saves an append for a later retry. */
    public void remember(PartitionKey key, List<NewEvent> events) {
        if (earlier.size() < MAX_REMEMBERED) {
            earlier.add(new Append(key, events));
        } else {
            earlier.set(random.nextInt(MAX_REMEMBERED), new Append(key, events));
        }
    }

    /** Returns a retry of the append, either identical or with one significant change. */
    private Append repeat(Append append, int partitionId) {
        List<NewEvent> events = new ArrayList<>(append.events());
        int i = random.nextInt(events.size());
        NewEvent event = events.get(i);
        switch (random.nextInt(8)) {
            case 0 -> events.set(i, with(event, event.id(), TestEventFactory.utf8("changed")));
            case 1 -> events.remove(i);
            case 2 -> events.add(event(1));
            case 3 -> events.set(i, with(event, TestEventFactory.id(nextId++), event.payload()));
            case 4 -> events.add(event); // the same id twice, if it has one
            case 5 -> {
                return new Append(keyIn(partitionId), events);
            }
            default -> events.replaceAll(e -> with(e, e.id(), e.payload()));
        }
        if (events.isEmpty()) {
            events.add(event(1));
        }
        return new Append(append.key(), events);
    }

    private NewEvent with(NewEvent event, @Nullable EventId id, byte[] payload) {
        return new NewEvent(
                event.streamId(),
                event.name(),
                id,
                expectedVersion(),
                random.nextBoolean() ? NewEvent.NOW : random.nextLong(1L << 40),
                payload,
                event.metadata());
    }

    private NewEvent event(int inTransaction) {
        byte[] name = new byte[nameLengthBytes()];
        byte[] metadata = new byte[random.nextInt(30)];
        String stream = "stream-" + random.nextInt(streams);
        if (hasSnapshots && random.nextInt(5) == 0) {
            stream += "~";
            if (random.nextInt(8) > 0) {
                int kind = random.nextInt(6) == 0 ? 2 : 1;
                metadata =
                        TestEventFactory.utf8(
                                RestoreModel.snapshotMetadata(kind, random.nextInt(20)));
            }
        }
        return new NewEvent(
                StreamId.of(stream),
                name,
                random.nextInt(3) == 0 ? null : TestEventFactory.id(nextId++),
                inTransaction == 1 ? expectedVersion() : new ExpectedVersion.Any(),
                timestampMillis(),
                payload(inTransaction),
                metadata);
    }

    /** Sometimes returns the maximum name length, or one more. */
    private int nameLengthBytes() {
        return switch (random.nextInt(60)) {
            case 0, 1 -> NewEvent.MAX_NAME_LENGTH_BYTES;
            case 2 -> NewEvent.MAX_NAME_LENGTH_BYTES + 1;
            default -> random.nextInt(10);
        };
    }

    /** Sometimes returns a timestamp that overflows in nanoseconds. */
    private long timestampMillis() {
        if (random.nextInt(60) == 0) {
            return Long.MAX_VALUE / 1_000;
        }
        return random.nextInt(4) == 0 ? random.nextLong(1L << 40) : NewEvent.NOW;
    }

    private byte[] payload(int inTransaction) {
        int length =
                switch (random.nextInt(12)) {
                    case 0 -> random.nextInt(60_000) / inTransaction;
                    case 1 -> random.nextInt(20) == 0 ? nearMaximum() : 4_000;
                    default -> random.nextInt(600);
                };
        byte[] payload = new byte[length + 8];
        random.nextBytes(payload);
        byte[] number = TestEventFactory.utf8(Long.toHexString(0x1000_0000L + nextPayload++));
        System.arraycopy(number, 0, payload, 0, number.length);
        if (isCompressible && random.nextInt(8) > 0) {
            for (int i = REPEATED_BYTES; i < payload.length; i++) {
                payload[i] = payload[i - REPEATED_BYTES];
            }
        }
        return payload;
    }

    /** Returns a payload length at which the frame just fits in a segment, or just does not. */
    private int nearMaximum() {
        return (int) model.maxTransactionBytes(0) - random.nextInt(120, 700);
    }

    private ExpectedVersion expectedVersion() {
        return switch (random.nextInt(8)) {
            case 0 -> new ExpectedVersion.Empty();
            case 1 -> new ExpectedVersion.Exists();
            case 2 -> new ExpectedVersion.Exactly(random.nextInt(8));
            default -> new ExpectedVersion.Any();
        };
    }

    /** Usually returns the stream's default key, if that key belongs to the partition. */
    private PartitionKey keyFor(NewEvent event, int partitionId) {
        PartitionKey own = event.streamId().defaultPartitionKey();
        boolean isHere = partitioning.partitionOf(own) == partitionId;
        return isHere && random.nextInt(4) > 0 ? own : keyIn(partitionId);
    }

    /** Returns one of only a few keys of the partition, so that key conflicts occur. */
    private PartitionKey keyIn(int partitionId) {
        return keyIn(partitionId, random.nextInt(10) == 0 ? random.nextInt(KEYS) : 0);
    }

    public static PartitionKey keyIn(int partitionId, int number) {
        return new PartitionKey(number, Long.MIN_VALUE | (long) partitionId << 46);
    }
}
