package io.sierra.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class NodeHealthMonitorTest {
    private static final long LATER = TimeUnit.MINUTES.toNanos(1);

    @Test
    void overloadedNode_slowsItsPeers_onlyWhileItIsHeard() {
        List<Boolean> changes = new ArrayList<>();
        Set<Integer> heard = new HashSet<>(Set.of(1));
        NodeHealthMonitor peer =
                new NodeHealthMonitor(0, heard::contains, _ -> {}, changes::add, 0);
        NodeHealthMonitor slow = new NodeHealthMonitor(1, _ -> true, _ -> {}, _ -> {}, 0);
        slow.onTick(LATER, Set.of(0, 1), /* isHealthy= */ true, /* isOverloaded= */ true);
        peer.onHeartbeat(1, slow.ownHealth());

        for (Set<Integer> nodes :
                List.of(Set.of(1), Set.<Integer>of(), Set.of(1), Set.<Integer>of())) {
            heard.clear();
            heard.addAll(nodes);
            peer.onTick(LATER, Set.of(0, 1), /* isHealthy= */ true, /* isOverloaded= */ false);
        }

        assertThat(changes).containsExactly(true, false, true, false);
    }
}
