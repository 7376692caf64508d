package io.sierra.cluster.writers;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.Resize;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class FencingRulesTest {
    private static final UUID OWN = new UUID(1, 1);
    private static final UUID FOREIGN = new UUID(2, 2);
    private static final Hello.Layout LAYOUT = new Hello.Layout(8, 1 << 20);

    private final Membership membership =
            new Membership(
                    new Identity(4, 4, OWN, false),
                    LAYOUT,
                    new ClusterSize(2, 5, 3),
                    Resize.NONE,
                    new ClusterSize.Wanted(5, 3),
                    false);

    private void meet(UUID cluster, int... nodes) {
        for (int node : nodes) {
            Hello hello =
                    new Hello(
                            node,
                            cluster,
                            false,
                            LAYOUT,
                            membership.wanted(),
                            membership.size(),
                            Resize.NONE,
                            0,
                            new Hello.Room(0, 0),
                            "",
                            "",
                            "",
                            "",
                            membership.protocol(),
                            membership.knowledge());
            var _ = membership.onHello(node, 1, hello);
        }
    }

    @Test
    void formerNodeThatStillRuns_doesNotCountTowardsTheMajority() {
        meet(FOREIGN, 0, 1, 2);
        meet(OWN, 3, 5);
        assertThat(FencingRules.of(membership, /* isRecovered= */ false)).isNotNull();

        meet(OWN, 2);
        assertThat(FencingRules.of(membership, /* isRecovered= */ false)).isNull();
    }
}
