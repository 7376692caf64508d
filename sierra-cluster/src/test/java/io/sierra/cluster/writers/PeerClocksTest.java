package io.sierra.cluster.writers;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.Node;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Two nodes and the time that passes for both of them. */
final class PeerClocksTest {
    private static final byte[] HEARTBEAT = {MessageKinds.HEARTBEAT};

    private long passedMillis = 1_000_000;

    /** One of the two. */
    private final class Node {
        final int index;
        final PeerClocks clocks;
        long wrongMillis;

        /** Each machine's stopwatch began at another time. */
        Node(int index, long origin) {
            this.index = index;
            this.clocks =
                    new PeerClocks(
                            2,
                            () -> Instant.ofEpochMilli(passedMillis + wrongMillis),
                            () -> TimeUnit.MILLISECONDS.toNanos(passedMillis + 7_000L * index),
                            origin);
        }

        void beat(Node other, long millisOnItsWay) {
            byte[] heartbeat = clocks.withTimes(other.index, HEARTBEAT);
            passedMillis += millisOnItsWay;
            other.clocks.onHeartbeat(index, heartbeat);
        }
    }

    private final Node one = new Node(0, Long.MAX_VALUE - 5);
    private final Node two = new Node(1, Long.MIN_VALUE / 3);

    private void talk(int times, long millisOnItsWay) {
        for (int i = 0; i < times; i++) {
            one.beat(two, millisOnItsWay);
            passedMillis += 125;
            two.beat(one, millisOnItsWay);
            passedMillis += 125;
        }
    }

    @Test
    void aheadMillis_clockThatIsAnHourWrong_isKnownToBothButForTheWay() {
        two.wrongMillis = 3_600_000;
        assertThat(one.clocks.aheadMillis(1)).isNull();
        talk(2, 3);
        assertThat(one.clocks.aheadMillis(1)).isBetween(3_599_990L, 3_600_000L);
        assertThat(two.clocks.aheadMillis(0)).isBetween(-3_600_000L, -3_599_990L);
    }

    @Test
    void aheadMillis_messagesThatTakeLong_areNoDifference() {
        talk(3, 900);
        assertThat(one.clocks.aheadMillis(1)).isZero();
        assertThat(two.clocks.aheadMillis(0)).isZero();
    }

    /** Heartbeats sent while it stood still arrive when it goes on. */
    @Test
    void aheadMillis_processThatStoodStill_isNoDifference() {
        talk(2, 1);
        byte[] late = one.clocks.withTimes(1, HEARTBEAT);
        for (int pauseMillis : new int[] {20_000, 200_000}) {
            passedMillis += pauseMillis;
            two.clocks.onHeartbeat(0, late);
            assertThat(two.clocks.aheadMillis(0)).isZero();
            two.beat(one, 1);
            assertThat(one.clocks.aheadMillis(1)).isZero();
        }
    }

    @Test
    void aheadMillis_answerToAnEarlierProcess_saysNothing() {
        talk(2, 1);
        Node restarted = new Node(0, 12_345);
        two.beat(restarted, 1);
        assertThat(restarted.clocks.aheadMillis(1)).isNull();
        restarted.beat(two, 1);
        two.beat(restarted, 1);
        assertThat(restarted.clocks.aheadMillis(1)).isZero();
    }

    @Test
    void aheadMillis_heartbeatOfAnEarlierVersion_saysNothing() {
        talk(2, 1);
        one.clocks.onHeartbeat(1, HEARTBEAT);
        assertThat(one.clocks.aheadMillis(1)).isNull();
    }
}
