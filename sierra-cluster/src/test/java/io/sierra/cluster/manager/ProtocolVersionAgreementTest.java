package io.sierra.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.MemoryDevice;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class ProtocolVersionAgreementTest {
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final int DOWN = 0;

    private final MemoryDevice disk = new MemoryDevice();
    private final ProtocolVersionAgreement node = new ProtocolVersionAgreement(disk);

    /** Reports each node's protocol version, and returns true if all have confirmed version 14. */
    private static boolean see(ProtocolVersionAgreement agreement, int... protocols) {
        Map<Integer, Integer> live = new HashMap<>();
        Set<Integer> all = new HashSet<>();
        for (int i = 0; i < protocols.length; i++) {
            all.add(i);
            if (protocols[i] != DOWN) {
                live.put(i, protocols[i]);
            }
        }
        agreement.update(CLUSTER, live, all);
        return agreement.includes(14);
    }

    @Test
    void oldNodeThatIsDown_blocksTheAgreement_alsoAfterARestart() {
        assertThat(see(node, 14, 14, 13)).isFalse();
        assertThat(see(node, 14, 14, DOWN)).isFalse();
        assertThat(see(new ProtocolVersionAgreement(disk), 14, 14, DOWN)).isFalse();
    }

    @Test
    void nodesConfirmOneByOne_andTheAgreementSurvivesRestartsAndOutages() {
        assertThat(see(node, 14, 14, 14, DOWN, 14)).isFalse();
        assertThat(see(node, 14, 14, 14, 14, DOWN)).isTrue();
        assertThat(see(new ProtocolVersionAgreement(disk), 14, DOWN, DOWN, DOWN, DOWN)).isTrue();
    }

    @Test
    void replacedDisk_learnsTheAgreementFromAPeer() {
        assertThat(see(node, 14, 14, 14)).isTrue();
        ProtocolVersionAgreement replaced = new ProtocolVersionAgreement(new MemoryDevice());
        assertThat(see(replaced, 14, 14, DOWN)).isFalse();

        node.onMessage(replaced.message());
        replaced.onMessage(node.message());

        assertThat(see(node, 14, 14, DOWN)).isTrue();
        assertThat(see(replaced, 14, 14, DOWN)).isTrue();
    }

    @Test
    void downgrade_withdrawsTheAgreement_alsoOnANodeThatMissedIt() {
        ProtocolVersionAgreement absent = new ProtocolVersionAgreement(new MemoryDevice());
        assertThat(see(absent, 14, 14, 14)).isTrue();
        assertThat(see(node, 14, 14, 14)).isTrue();
        assertThat(see(node, 14, DOWN, 13)).isFalse();

        ProtocolVersionAgreement restarted = new ProtocolVersionAgreement(disk);
        restarted.onMessage(absent.message());
        absent.onMessage(restarted.message());

        assertThat(see(restarted, 14, 14, DOWN)).isFalse();
        assertThat(see(absent, 14, 14, DOWN)).isFalse();
        assertThat(see(absent, 14, 14, 14)).isTrue();
    }

    @Test
    void agreementOfAnotherCluster_isIgnored() {
        node.update(new UUID(2, 2), Map.of(0, 14), Set.of(0));

        assertThat(see(new ProtocolVersionAgreement(disk), 14, 14, DOWN)).isFalse();
    }

    @Test
    void storedAgreementOfAnUnsupportedVersion_risesOnceAllNodesHaveConfirmed() {
        var _ = see(node, 8, 8, 8);

        ProtocolVersionAgreement upgraded = new ProtocolVersionAgreement(disk);
        assertThat(see(upgraded, 14, 14, DOWN)).isFalse();
        assertThat(see(upgraded, 14, 14, 14)).isTrue();
    }
}
