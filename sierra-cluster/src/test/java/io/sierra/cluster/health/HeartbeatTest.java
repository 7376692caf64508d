package io.sierra.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.health.Heartbeat.Health;
import io.sierra.cluster.health.Heartbeat.Reach;
import io.sierra.cluster.health.Heartbeat.Timestamps;
import io.sierra.cluster.transport.MessageKinds;
import java.util.BitSet;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pins the heartbeats that mixed clusters exchange. */
final class HeartbeatTest {
    private static final Timestamps TIMES = new Timestamps(1, -2, 1_700_000_000_000L);

    private static final String TYPE = "39";
    private static final String LAG_300 = "000000000000012c";
    private static final String USERS_7 = "0000000000000007";
    private static final BitSet WATCHED = BitSet.valueOf(new long[] {1 | 1 << 9});
    private static final String WATCHED_HEX = "0002" + "0102";
    private static final String TIMES_HEX =
            "0000000000000001" + "fffffffffffffffe" + "0000018bcfe56800";

    private static Heartbeat decode(String hex) {
        return Heartbeat.decode(HexFormat.of().parseHex(hex));
    }

    @ParameterizedTest
    @CsvSource({
        "SOME_LEADERS, UNHEALTHY, 0000",
        "ALL_LEADERS, HEALTHY, 0101",
        "SOME_LEADERS, OVERLOADED, 0002"
    })
    void currentHeartbeat_matchesGoldenBytes(Reach reach, Health health, String codes) {
        Heartbeat heartbeat = new Heartbeat(300, reach, health, 7, WATCHED, TIMES);
        String hex = TYPE + LAG_300 + codes + USERS_7 + WATCHED_HEX + TIMES_HEX;

        assertThat(heartbeat.encode()).startsWith(MessageKinds.HEARTBEAT);
        assertThat(HexFormat.of().formatHex(heartbeat.encode())).isEqualTo(hex);
        assertThat(decode(hex)).isEqualTo(heartbeat);
    }

    @Test
    void fieldsOfALaterRelease_areIgnored() {
        assertThat(decode(TYPE + LAG_300 + "0101" + USERS_7 + WATCHED_HEX + "abcdef" + TIMES_HEX))
                .isEqualTo(
                        new Heartbeat(300, Reach.ALL_LEADERS, Health.HEALTHY, 7, WATCHED, TIMES));
    }
}
