package io.sierra.server.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.retention.IdleStreamPlanner.Deletion;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.read.ListedStream;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code IDLE} policies on a single node with a controllable clock. */
@IntegrationTest
class IdleRetentionTest extends AbstractSingleNodeTest {
    /** Makes all stored events a day old. */
    private void age() throws Exception {
        calls.endDay("cart-1", clock, server.node());
        pass(Duration.ofHours(12));
        pass(Duration.ofHours(12));
    }

    private void pass(Duration time) throws Exception {
        clock.shift(time);
        server.retention().runDueWork().get(1, TimeUnit.MINUTES);
    }

    private List<String> streams() {
        return calls.ok("ESTREAMS PREFIX cart-").get("streams").elements().stream()
                .map(stream -> stream.get("stream_id").text())
                .toList();
    }

    private void snapshot(String stream) {
        calls.ok(
                "EAPPEND %s~ Snapshot PARTITION_KEY %s"
                        .formatted(stream, StreamId.of(stream).defaultPartitionKey()));
    }

    @Test
    void idleStream_isDeletedWhole_byTheTimeOfStorage() throws Exception {
        calls.ok("ERETAIN cart-* IDLE 1");
        calls.ok("ERETAIN cart-kept FOREVER");
        for (String cart : List.of("cart-1", "cart-active", "cart-kept", "other")) {
            calls.append(cart, 2);
        }
        calls.ok("EAPPEND cart-future Added TIMESTAMP " + 2 * clock.millis());
        calls.endDay("cart-1", clock, server.node());
        calls.ok("EAPPEND cart-active Added TIMESTAMP 1000");
        pass(Duration.ofHours(23));
        assertThat(streams()).hasSize(4);

        pass(Duration.ofHours(2));

        assertThat(streams()).containsExactly("cart-active", "cart-kept");
        assertThat(calls.first("cart-active")).isZero();
        assertThat(calls.first("other")).isZero();
        assertThat(calls.ok("ESLIFE cart-1").get("begins").number()).isEqualTo(2);
        assertThat(calls.tombstones("StreamTrimmed", PARTITIONS))
                .hasSize(2)
                .allMatch(payload -> payload.contains("\"deliver\":true"));
        assertThat(calls.expiredCount(0)).isEqualTo(3);
        calls.ok("EAPPEND cart-1 Added EXPECTED_VERSION empty");
    }

    @Test
    @SystemTest
    void snapshots_goWithTheirStream_andCountOnlyIfItHasNoEvents() throws Exception {
        calls.ok("ERETAIN cart-* IDLE 1");
        for (String cart : List.of("cart-1", "cart-active", "cart-emptied", "cart-folded")) {
            calls.append(cart, 2);
            snapshot(cart);
        }
        calls.ok("ETRIM cart-emptied KEEP 0");
        calls.append("cart-unrelated~", 1);
        calls.endDay("cart-1", clock, server.node());
        snapshot("cart-1");
        calls.append("cart-active", 1);
        snapshot("cart-folded");
        calls.ok("ETRIM cart-folded KEEP 0");

        pass(Duration.ofHours(12));
        pass(Duration.ofHours(12));

        assertThat(streams()).containsExactly("cart-active", "cart-active~", "cart-folded~");
        assertThat(calls.ok("ESLIFE cart-emptied").get("begins").number()).isEqualTo(2);
    }

    @Test
    @SystemTest
    void policyForOneStream_deletesOnlyThatStreamAndItsSnapshots() throws Exception {
        calls.ok("ERETAIN cart-1 IDLE 1");
        calls.append("cart-1", 1);
        snapshot("cart-1");
        calls.append("cart-10", 1);

        age();

        assertThat(streams()).containsExactly("cart-10");
    }

    @Test
    @SystemTest
    void streamWithPendingDeadline_staysUntilTheDeadlineIsCancelled() throws Exception {
        calls.ok("ERETAIN cart-* IDLE 1");
        calls.append("cart-1", 1);
        calls.append("cart-2", 1);
        calls.ok("ELATER +100d cart-1 Reminded");
        calls.ok("ELATER +100d cart-2 Reminded");
        calls.append("cart-2", 1);
        age();
        assertThat(streams()).containsExactly("cart-1");

        calls.ok("ELATER NEVER cart-1");
        pass(Duration.ofHours(12));
        pass(Duration.ofHours(12));

        assertThat(streams()).isEmpty();
    }

    @ParameterizedTest
    @SystemTest
    @ValueSource(strings = {"", " LEAVE"})
    void streamThatAGroupNeeds_staysUntilItIsAcknowledged(String leave) throws Exception {
        String poll = "EFEED GROUP billing worker STREAMPREFIX cart- NAMES 1 CheckedOut";
        calls.ok("ERETAIN cart-* IDLE 1");
        calls.ok("EAPPEND cart-1 CheckedOut");
        calls.append("cart-1", 1);
        calls.append("cart-2", 1);
        calls.ok(poll);
        calls.ok(poll + leave);
        age();
        assertThat(streams()).containsExactly("cart-1");

        RespReply page = calls.ok(poll);
        assertThat(page.events()).hasSize(1);
        calls.ok(poll + " ACK " + page.get("token").text() + " LEAVE");
        pass(Duration.ofMinutes(5));

        assertThat(streams()).isEmpty();
    }

    @Test
    @SystemTest
    void parkedStream_stays() throws Exception {
        calls.ok("ERETAIN cart-* IDLE 1");
        calls.append("cart-2", 1);
        calls.ok("EAPPEND cart-1 Poison");
        calls.park(server::connect);

        age();

        assertThat(streams()).containsExactly("cart-1");
    }

    @Test
    @SystemTest
    void entryThatAStreamGroupNeeds_keepsItsStream() throws Exception {
        calls.ok("ERETAIN cart-* IDLE 1");
        for (String cart : List.of("cart-1", "cart-pending", "cart-undelivered")) {
            calls.ok("XADD " + cart + " * a 1");
            calls.ok("XGROUP CREATE " + cart + " g 0");
        }
        calls.ok("XREADGROUP GROUP g w NOACK STREAMS cart-1 >");
        calls.ok("XREADGROUP GROUP g w STREAMS cart-pending >");

        age();

        assertThat(streams()).containsExactly("cart-pending", "cart-undelivered");
    }

    @ParameterizedTest
    @SystemTest
    @ValueSource(strings = {"EAPPEND cart-1 Added", "ELATER +1d cart-1 Reminded"})
    void streamThatChangesAfterTheDecision_stays(String change) throws Exception {
        calls.append("cart-1", 1);
        calls.append("cart-2", 1);
        Node node = server.node();
        RetentionPolicy rule = new RetentionPolicy("cart-*", RetentionPolicy.Keep.IDLE, 1);
        List<TombstoneWriter.PreparedTombstone> tombstones = new ArrayList<>();
        try (GroupManager groups = new GroupManager(node)) {
            IdleStreamPlanner planner = new IdleStreamPlanner(groups, server.streamGroups());
            for (ListedStream cart : rule.streams(node, _ -> true).toList()) {
                Deletion deletion =
                        planner.plan(PolicySet.NONE.with(rule), rule, cart, Long.MAX_VALUE);
                tombstones.add(Objects.requireNonNull(deletion).tombstone());
            }
        }

        calls.ok(change);
        TombstoneWriter writer = new TombstoneWriter(node, new PolicyStore(node));
        assertThat(writer.write(PolicySet.NONE, tombstones)).isTrue();

        assertThat(streams()).containsExactly("cart-1");
        assertThat(writer.unsavedCounts()).containsEntry("cart-*", 1L);
    }

    @Test
    @SystemTest
    void clockJump_pausesThePolicyUntilTimeIsConfirmed() throws Exception {
        calls.ok("ERETAIN cart-* IDLE 3");
        calls.append("cart-1", 1);
        calls.endDay("cart-1", clock, server.node());

        pass(Duration.ofDays(30));

        assertThat(streams()).containsExactly("cart-1");
        assertThat(calls.ok("ERETAIN").elements().getFirst().get("warning").text())
                .startsWith("IDLE and DAYS policies are paused");
        calls.ok("ERETAIN CLOCK " + clock.millis());
        calls.awaitFirst("cart-1", -1);
    }

    @Test
    @SystemTest
    void widerDaysPolicy_doesNotTrimAnActiveStream() throws Exception {
        calls.ok("ERETAIN cart-* IDLE 30");
        calls.ok("ERETAIN * ALL DAYS 1");
        calls.append("cart-1", 1);
        calls.append("other", 1);

        age();

        assertThat(calls.first("other")).isEqualTo(-1);
        assertThat(streams()).containsExactly("cart-1");
    }

    @Test
    @SystemTest
    void restore_keepsThePolicy_andRepeatsLaterDeletionsUnlessTrimsAreUndone(@TempDir Path home)
            throws Exception {
        calls.ok("ERETAIN cart-* IDLE 1");
        calls.append("cart-1", 2);
        String address = "127.0.0.1:" + server.address().getPort();
        String first = run(home, "backup", "target", "--address", address).split("[ :]", -1)[1];
        age();
        run(home, "backup", "target", "--address", address);

        run(home, "restore", "target", "--backup", first, "--dir", "applied");
        run(home, "restore", "target", "--backup", first, "--dir", "undone", "--undo-trims");

        directory = home.resolve("applied");
        restart();
        assertThat(streams()).isEmpty();
        directory = home.resolve("undone");
        restart();
        assertThat(streams()).containsExactly("cart-1");
        assertThat(calls.ok("ERETAIN").elements().getFirst().get("keep").text()).isEqualTo("idle");
    }

    private static String run(Path home, String... arguments) {
        CommandLineResult result = CommandLineResult.of(home, arguments);
        assertThat(result.exitCode()).as("%s", result).isZero();
        return result.out();
    }
}
