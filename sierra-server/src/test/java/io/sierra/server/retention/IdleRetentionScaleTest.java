package io.sierra.server.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.server.state.StreamListCursor;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.ShiftedClock;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.erase.Tombstone;
import io.sierra.testing.ChildJvm;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Expires more carts than the tombstones of the smallest heap can cover, a million in an exhaustive
 * run, while a client trims other streams. The server runs in a child JVM.
 */
@SystemTest
final class IdleRetentionScaleTest {
    @Test
    void smallestHeap_expiresAllIdleCarts_whileOtherTrimsSucceed(@TempDir Path directory)
            throws Exception {
        Process program =
                new ProcessBuilder(
                                ChildJvm.JAVA,
                                "@" + Path.of("..", "bin", "jvm.options"),
                                "-Xmx112m",
                                "-XX:-UseG1GC",
                                "-XX:+UseSerialGC",
                                "-Dsierra.pendingSealLimit=256",
                                "-cp",
                                System.getProperty("java.class.path"),
                                CartShop.class.getName(),
                                directory.toString(),
                                TestScale.sampled("25000", "1000000"))
                        .redirectErrorStream(true)
                        .start();
        try {
            List<String> output = program.inputReader().lines().toList();
            assertThat(program.waitFor()).as(() -> String.join("\n", output)).isZero();
            output.stream()
                    .filter(line -> line.contains("carts expired"))
                    .forEach(System.out::println);
        } finally {
            program.destroyForcibly().waitFor();
        }
    }

    /** Advances the clock whenever the policy pauses, so that no time is spent on waiting. */
    static final class CartShop {
        private static final int IDLE_DAYS = 30;
        private static final int ACTIVE_CARTS = 100;
        private static final int PIPELINE_COMMANDS = 1_000;
        private static final Duration CLOCK_STEP = Duration.ofSeconds(10);
        private static final Duration ROUND_PAUSE = Duration.ofMillis(50);
        private static final Duration MAX_STALL = Duration.ofMinutes(2);

        private final ShiftedClock clock;
        private final Node node;
        private final RetentionTestClient calls;
        private final int carts;

        private CartShop(ShiftedClock clock, Node node, RetentionTestClient calls, int carts) {
            this.clock = clock;
            this.node = node;
            this.calls = calls;
            this.carts = carts;
        }

        public static void main(String[] arguments) throws Exception {
            ShiftedClock clock = new ShiftedClock();
            // With small segments, a compaction rewrites little more than the carts that it
            // removes.
            StoreOptions store =
                    StoreOptions.defaults()
                            .withSegmentSizeBytes(4 << 20)
                            .withEraseDelayMillis(1_000);
            try (RealServer server =
                            RealServer.with(
                                    store, Path.of(arguments[0]), each -> each.clock = clock);
                    RetentionTestClient calls = new RetentionTestClient(server.connect())) {
                new CartShop(clock, server.node(), calls, Integer.parseInt(arguments[1])).run();
            }
        }

        private void run() throws Exception {
            calls.ok("ERETAIN cart-* IDLE " + IDLE_DAYS);
            calls.ok("EFEED GROUP billing worker STREAMPREFIX cart- NAMES 1 CheckedOut");
            appendToCarts(ACTIVE_CARTS + carts);
            List<Integer> before = segmentCounts();
            RetentionTestClient.passDays(1, clock, node);
            RealCluster.await(
                    "all open segments end",
                    () ->
                            IntStream.range(0, before.size())
                                    .allMatch(id -> segmentCounts().get(id) > before.get(id)));
            RetentionTestClient.passDays(IDLE_DAYS - 1, clock, node);
            appendToCarts(ACTIVE_CARTS);
            RetentionTestClient.passDays(1, clock, node);

            long startNanos = System.nanoTime();
            int trims = trimUntilCartsHaveExpired();

            assertThat(new StreamListCursor(node, "cart-", _ -> true).toList())
                    .hasSize(ACTIVE_CARTS)
                    .allMatch(cart -> cart.events() == 2);
            System.out.printf(
                    "%d carts expired in %d s, while %d other trims succeeded%n",
                    carts, Duration.ofNanos(System.nanoTime() - startNanos).toSeconds(), trims);
        }

        private List<Integer> segmentCounts() {
            return node.storeStatus().summary().buckets().stream()
                    .map(bucket -> bucket.segments())
                    .toList();
        }

        private void appendToCarts(int count) throws IOException {

            for (int done = 0; done < count; done += PIPELINE_COMMANDS) {
                int commands = Math.min(PIPELINE_COMMANDS, count - done);
                StringBuilder requests = new StringBuilder();
                for (int i = 0; i < commands; i++) {
                    String cart = "cart-%07d".formatted(done + i);
                    requests.append(RespClient.request("EAPPEND", cart, "ItemAdded", "tea"));
                }
                calls.client().sendRaw(requests.toString());
                for (int i = 0; i < commands; i++) {
                    assertThat(calls.client().readFrame()).doesNotStartWith("-");
                }
            }
        }

        private int trimUntilCartsHaveExpired() throws IOException, InterruptedException {
            int trims = 0;
            long expired = 0;
            long progressNanos = System.nanoTime();
            while (expired < carts) {
                calls.append("session-" + trims, 1);
                calls.ok("ETRIM session-" + trims++ + " ALL");
                assertThat(Arrays.stream(node.partitionIds()))
                        .as("partitions in which other policies have to pause")
                        .noneMatch(node.storeStatus()::hasTooManyTombstones);
                if (!Arrays.stream(node.partitionIds())
                        .allMatch(node.storeStatus()::hasRoomForBulkDeletion)) {
                    clock.shift(CLOCK_STEP);
                }
                Thread.sleep(ROUND_PAUSE);
                long now = tombstones() - trims;
                progressNanos = now > expired ? System.nanoTime() : progressNanos;
                expired = now;
                assertThat(Duration.ofNanos(System.nanoTime() - progressNanos))
                        .as("the time since cart %d expired", expired)
                        .isLessThan(MAX_STALL);
            }
            return trims;
        }

        private long tombstones() throws IOException {
            long count = 0;
            for (int id : node.partitionIds()) {
                PartitionKey key = Tombstone.partitionKeyOf(id);
                long watermark = node.reader().watermark(id);
                count += node.reader().streamVersion(Tombstone.STREAM, key, watermark) + 1;
            }
            return count;
        }
    }
}
