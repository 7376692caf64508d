package io.sierra.server.retention;

import static io.sierra.server.testing.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.testing.ManualClock;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.testing.SystemTest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

@SystemTest
class DeletedGroupCleanerTest extends AbstractSingleNodeTest {
    private void clean() throws Exception {
        PolicyStore policies = new PolicyStore(server.node());
        DeletedGroupCleaner cleaner =
                new DeletedGroupCleaner(
                        server.node(),
                        server.streamGroups(),
                        new TombstoneWriter(server.node(), policies),
                        new TrimPlanner(server.node(), server.streamGroups()),
                        Duration.ofMinutes(1),
                        new ManualClock());
        while (cleaner.step(policies.latest().rules())) {
            // until the pass has ended
        }
    }

    private void enableTrims() {
        calls.ok("ERETAIN other FOREVER");
    }

    private List<String> streams(String prefix) {
        return calls
                .ok("ESTREAMS PREFIX " + prefix + " COUNT 1000")
                .get("streams")
                .elements()
                .stream()
                .map(stream -> stream.get("stream_id").text())
                .toList();
    }

    private void createFeedGroup(String name) {
        calls.ok("EFEED GROUP " + name + " worker FROM LATEST");
        calls.ok("EFEED GROUP " + name + " worker LEAVE");
    }

    @Test
    void feedGroup_leavesNoRecords_andCanBeCreatedAgain() throws Exception {
        enableTrims();
        List.of("gone", "live", "noted").forEach(this::createFeedGroup);
        calls.ok("EAPPEND $group-noted Noted");
        calls.ok("EGROUP gone DELETE");
        calls.ok("EGROUP noted DELETE");

        await("the task trims the group", () -> streams("$group-").size() == 2);
        clean();

        assertThat(streams("$group-")).containsExactly("$group-live", "$group-noted");
        assertThat(calls.ok("EFEED FORMAT JSON").text()).endsWith("\"expired\":false}");
        restart();
        assertThat(calls.error("EGROUP gone INFO")).startsWith("NOTFOUND");
        createFeedGroup("gone");
        clean();
        assertThat(calls.ok("ESUBS GROUPS").elements()).hasSize(2);
    }

    @Test
    void streamGroups_leaveNoRecordsOnceAllAreDeleted_andCanBeCreatedAgain() throws Exception {
        enableTrims();
        for (String stream : List.of("gone", "half", "reset")) {
            calls.ok("XGROUP CREATE " + stream + " a 0 MKSTREAM");
            calls.ok("XGROUP CREATE " + stream + " b 0");
            calls.ok("XGROUP DESTROY " + stream + " a");
        }
        calls.ok("XGROUP DESTROY gone b");
        calls.ok("XGROUP DESTROYALL reset");
        calls.ok("EAPPEND $pending-own Noted");

        clean();

        assertThat(streams("$pending-")).containsExactly("$pending-half", "$pending-own");
        restart();
        assertThat(calls.ok("XINFO GROUPS gone").elements()).isEmpty();
        calls.ok("XGROUP CREATE gone a 0");
        clean();
        assertThat(calls.ok("ESUBS WORKERS").elements()).hasSize(2);
    }

    @Test
    void nodeThatMissedTheDeletion_dropsItsLoadedGroup() throws Exception {
        enableTrims();
        calls.ok("XGROUP CREATE jobs old 0 MKSTREAM");
        try (StreamGroupManager other =
                new StreamGroupManager(
                        server.node(),
                        server.subscriptions(),
                        0,
                        new StateMemoryBudget(64 << 20),
                        ConsumerClock.SYSTEM)) {
            StreamGroupManager.Question<List<String>> names =
                    stored -> List.copyOf(stored.all().keySet());
            assertThat(other.query(StreamId.of("jobs"), names)).containsExactly("old");

            calls.ok("XGROUP DESTROY jobs old");
            clean();
            calls.ok("XGROUP CREATE jobs new 0");

            assertThat(other.query(StreamId.of("jobs"), names)).containsExactly("new");
        }
    }

    @Test
    void storeWithoutTrims_getsItsFirstOnlyAfterManyDeletions() throws Exception {
        for (int i = 0; i < DeletedGroupCleaner.MIN_GROUPS_FOR_FIRST_TRIM; i++) {
            if (i == 3) {
                clean();
                assertThat(server.node().features()).doesNotContain(FormatFeatures.EXPIRED);
            }
            calls.ok("XGROUP CREATE job:" + i + " g 0 MKSTREAM");
            calls.ok("XGROUP DESTROY job:" + i + " g");
        }

        clean();

        await("all are trimmed", () -> streams("$pending-").isEmpty());
    }
}
