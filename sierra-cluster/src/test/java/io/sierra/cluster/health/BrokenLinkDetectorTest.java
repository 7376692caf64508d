package io.sierra.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class BrokenLinkDetectorTest {
    private static final long SECOND = 1_000_000_000;

    private boolean hearsPeer = true;
    private final BrokenLinkDetector detector = new BrokenLinkDetector(_ -> hearsPeer, 0);

    private void hearPeer(List<Integer> missed, boolean isHealthy) {
        BrokenLinkDetector peer = new BrokenLinkDetector(_ -> true, 0);
        peer.onTick(0, missed, isHealthy);
        detector.onHeartbeat(1, peer.localReachability());
    }

    private String problemAt(int second) {
        detector.onTick(second * SECOND, List.of(0), true);
        return detector.problem();
    }

    @Test
    void missedLeader_isAProblemWhileAnotherNodeServesEverything() {
        hearPeer(List.of(), true);
        assertThat(problemAt(2)).isEmpty();
        assertThat(problemAt(3)).contains("partition 0");
        hearsPeer = false;
        assertThat(problemAt(4)).isEmpty();
    }

    @Test
    void missedLeader_isNoProblemIfNoOtherNodeIsBetter() {
        hearPeer(List.of(5), true);
        assertThat(problemAt(10)).isEmpty();
        hearPeer(List.of(), false);
        assertThat(problemAt(20)).isEmpty();
    }

    @Test
    void flappingNode_isAvoidedOnlyWhileAStableNodeServesEverything() {
        hearPeer(List.of(), true);
        detector.setFlapping(0, true);
        detector.onTick(0, List.of(), true);
        assertThat(detector.problem()).isEmpty();

        detector.onHeartbeat(1, detector.localReachability()); // a peer that is flapping too
        detector.onTick(0, List.of(), true);
        assertThat(detector.problem()).isEmpty();

        hearPeer(List.of(), true);
        detector.onTick(SECOND, List.of(), true);
        assertThat(detector.problem()).contains("lost contact");
        hearsPeer = false;
        assertThat(problemAt(10)).contains("lost contact");
        assertThat(problemAt(11)).isEmpty();
    }
}
