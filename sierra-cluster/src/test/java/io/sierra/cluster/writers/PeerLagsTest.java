package io.sierra.cluster.writers;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.MessageKinds;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;

final class PeerLagsTest {
    private static final byte[] SIGN = {MessageKinds.HEARTBEAT};

    private final PeerLags lags = new PeerLags(2);
    private final PeerClocks clocks =
            new PeerClocks(2, InstantSource.system(), System::nanoTime, /* origin= */ 5);

    private void say(long lag) {
        PeerLags other = new PeerLags(2);
        other.set(1, lag);
        lags.onHeartbeat(1, clocks.withTimes(0, other.withLag(1, SIGN)));
    }

    @Test
    void of_nodeThatSaysIt_isWhatItSaidLast() {
        assertThat(lags.of(1)).isNull();
        say(7);
        assertThat(lags.of(1)).isEqualTo(7);
        say(0);
        assertThat(lags.of(1)).isZero();
        say(PeerLags.UNKNOWN);
        assertThat(lags.of(1)).isNull();
    }

    @Test
    void of_nodeOfAnEarlierVersion_isNotKnown() {
        say(7);
        lags.onHeartbeat(1, clocks.withTimes(0, SIGN));
        assertThat(lags.of(1)).isNull();
        lags.onHeartbeat(1, SIGN);
        assertThat(lags.of(1)).isNull();
    }
}
