package io.sierra.server.info;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RequestDecoder;
import io.sierra.server.resp.RespLimits;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class SlowLogTest {
    private static final Clock CLOCK =
            Clock.fixed(Instant.ofEpochSecond(1_700_000_000), ZoneOffset.UTC);

    private final SlowLog log = new SlowLog(CLOCK, 10, 3);

    @Test
    void entriesBeyondTheMemoryLimit_areDropped_oldestFirst() throws Exception {
        SlowLog small = new SlowLog(CLOCK, 10, SlowLog.MAX_LENGTH, /* maxBytes= */ 10_000);
        Arguments request =
                Objects.requireNonNull(
                        new RequestDecoder(RespLimits.DEFAULT)
                                .decode(Unpooled.copiedBuffer("PING\r\n", StandardCharsets.UTF_8)));

        for (int i = 0; i < 100; i++) {
            small.add(/* nanos= */ 1, request, "address", "n".repeat(1000));
        }

        assertThat(small.length()).isEqualTo(8);
        assertThat(small.newest(1).getFirst().id()).isEqualTo(99);
    }

    @Test
    void isSlow_thresholdIsInclusive() {
        assertThat(log.isSlow(9_999)).isFalse();
        assertThat(log.isSlow(10_000)).isTrue();
        log.setSlowerThanMicros(0);
        assertThat(log.isSlow(0)).isTrue();
        log.setSlowerThanMicros(-1);
        assertThat(log.isSlow(Long.MAX_VALUE - 1)).isFalse();
    }

    @Test
    void add_whenFull_dropsTheOldestEntry() {
        for (int i = 0; i < 5; i++) {
            log.add(20_500, Arguments.of("EGET", "x" + i), "127.0.0.1:5", "app");
        }

        assertThat(log.newest(Long.MAX_VALUE))
                .extracting(SlowLog.Entry::id)
                .containsExactly(4L, 3L, 2L);
        SlowLog.Entry newest = log.newest(1).getFirst();
        assertThat(newest.seconds()).isEqualTo(1_700_000_000);
        assertThat(newest.micros()).isEqualTo(20);
        assertThat(texts(newest)).containsExactly("EGET", "x4");
        assertThat(newest.clientAddress()).isEqualTo("127.0.0.1:5");
        assertThat(newest.clientName()).isEqualTo("app");

        log.setMaxLength(1);
        assertThat(log.length()).isOne();
        log.reset();
        log.add(1, Arguments.of("PING"), "", "");
        assertThat(log.newest(9)).extracting(SlowLog.Entry::id).containsExactly(5L);
    }

    @Test
    void arguments_areTruncatedLikeInRedis() {
        String[] many = new String[40];
        Arrays.fill(many, "a");
        many[0] = "x".repeat(128);
        many[1] = "x".repeat(130);

        log.add(1, Arguments.of("EMAPPEND", many), "", "");
        log.add(1, Arguments.of("EMAPPEND", Arrays.copyOf(many, 31)), "", "");

        List<SlowLog.Entry> entries = log.newest(2);
        assertThat(texts(entries.getLast()))
                .hasSize(32)
                .startsWith("EMAPPEND", "x".repeat(128), "x".repeat(128) + "... (2 more bytes)")
                .endsWith("a", "... (10 more arguments)");
        assertThat(texts(entries.getFirst())).hasSize(32).endsWith("a", "a");
    }

    private static List<String> texts(SlowLog.Entry entry) {
        return entry.arguments().stream()
                .map(argument -> new String(argument, StandardCharsets.UTF_8))
                .toList();
    }
}
