package io.sierra.storage.bucket;

import static io.sierra.storage.testing.TestStore.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.PollingSupport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that prefetching for hinted appends does not change their results. */
final class AppendPrefetchTest {
    private static final int PARTITIONS = 2;

    /** A cache of eight stream heads, so that most lookups miss. */
    private static final StoreOptions TINY_CACHE =
            TestOptions.smallSegments(PARTITIONS, 1).withCacheBytes(0);

    private static final int STREAMS = 40;
    private static final int GROUPS = 150;
    private static final int MAX_GROUP = 32;

    private record Append(PartitionKey key, List<NewEvent> events) {}

    static LongStream seeds() {
        Long given = Long.getLong("sierra.seed");
        return given != null ? LongStream.of(given) : new Random().longs(5);
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    void prefetching_doesNotChangeAppendResults(long seed) throws IOException {
        Random random = new Random(seed);
        List<NewEvent> known = new ArrayList<>();
        try (TestStore expecting = new TestStore(TINY_CACHE);
                TestStore plain = new TestStore(TINY_CACHE)) {
            for (int n = 0; n < GROUPS; n++) {
                List<Append> group = group(random, known);
                for (Append append : group) {
                    expecting.bucket().hintAppend(append.key(), append.events());
                }
                expecting.bucket().prefetch();
                boolean commitInside = random.nextInt(4) == 0;
                for (Append append : group) {
                    AppendResult expected = stage(plain, append);
                    AppendResult actual = stage(expecting, append);
                    assertThat(actual).as("group %d", n).isEqualTo(expected);
                    if (commitInside && random.nextInt(8) == 0) {
                        plain.commit();
                        expecting.commit();
                    }
                }
                if (random.nextBoolean()) { // otherwise some stay uncommitted
                    plain.commit();
                    expecting.commit();
                }
            }
            plain.commit();
            expecting.commit();
            assertThat(expecting.bucket().status().segments()).isGreaterThan(5);
            for (int id = 0; id < PARTITIONS; id++) {
                assertThat(expecting.payloads(id)).isEqualTo(plain.payloads(id)).isNotEmpty();
            }
        }
    }

    private static List<Append> group(Random random, List<NewEvent> known) {
        List<Append> group = new ArrayList<>();
        int size = 1 + random.nextInt(MAX_GROUP);
        for (int i = 0; i < size; i++) {
            int partitionId = random.nextInt(PARTITIONS);
            List<NewEvent> events = new ArrayList<>();
            for (int n = random.nextInt(5) == 0 ? 3 : 1; n > 0; n--) {
                boolean again = !known.isEmpty() && random.nextInt(4) == 0;
                NewEvent event =
                        again
                                ? known.get(random.nextInt(known.size()))
                                : event(random, partitionId);
                known.add(event);
                events.add(event);
            }
            PartitionKey own = events.getFirst().streamId().defaultPartitionKey();
            boolean isHere = TINY_CACHE.partitioning().partitionOf(own) == partitionId;
            group.add(new Append(isHere ? own : key(partitionId), events));
        }
        return group;
    }

    private static NewEvent event(Random random, int partitionId) {
        int stream = random.nextInt(STREAMS);
        ExpectedVersion expected =
                switch (random.nextInt(4)) {
                    case 0 -> new ExpectedVersion.Empty();
                    case 1 -> new ExpectedVersion.Exactly(random.nextInt(3));
                    case 2 -> new ExpectedVersion.Exists();
                    default -> new ExpectedVersion.Any();
                };
        // The client supplies all ids, because the two stores would generate different ids.
        EventId id = new EventId(0x7000L, Long.MIN_VALUE | random.nextLong() >>> 1);
        String name = random.nextInt(8) == 0 ? "new-" + id : "s-" + partitionId + "-" + stream;
        return TestEventFactory.event(name, id, expected, new byte[random.nextInt(1_500)]);
    }

    private static AppendResult stage(TestStore disk, Append append) throws IOException {
        BucketStore bucket = disk.bucket();
        while (true) {
            AppendResult result =
                    bucket.stageAppend(
                            append.key(),
                            append.events(),
                            BucketStore.ALONE_TERM,
                            /* nowMillis= */ 1_000);
            if (!(result instanceof AppendResult.Refused(Failure.MailboxFull _))) {
                return result;
            }
            disk.commit(); // lets the segment be sealed
            PollingSupport.pause();
        }
    }
}
