package io.sierra.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ProgressBarTest {
    private final StringWriter out = new StringWriter();
    private long nowNanos = 1;

    @Test
    void update_noTerminal_printsNothing() {
        ProgressBar progress = progress(/* isTerminal= */ false);

        for (int i = 1; i <= 100; i++) {
            pass(10_000);
            progress.update(1_000L * i, i / 100.0);
        }
        progress.clear();
        progress.end("done");

        assertThat(out.toString()).isEmpty();
    }

    @Test
    void update_withLogLines_printsRateAndRemainingTimeEveryTenSeconds() {
        ProgressBar progress = progress(/* isTerminal= */ false).withLogLines();
        for (int i = 1; i < 20; i++) {
            pass(1_000);
            progress.update(10L * i, i / 100.0);
        }

        assertThat(out.toString().lines()).containsExactly("100 events, 10/s, 10 %, 0:01:30 left");
    }

    @Test
    void update_terminal_redrawsAtLimitedRate() {
        ProgressBar progress = progress(/* isTerminal= */ true);

        progress.update(10, 0.1);
        pass(1_000);
        progress.update(50, 0.5);
        pass(100);
        progress.update(60, 0.6);
        progress.clear();

        assertThat(out.toString())
                .isEqualTo(
                        "\r\033[K[###############...............] 50 events, 50/s, 50 %,"
                                + " 0:00:01 left\r\033[K");
    }

    @Test
    void update_unknownTotal_drawsNoBar() {
        ProgressBar progress = progress(/* isTerminal= */ true);

        pass(20_000);
        progress.update(4_000, Double.NaN);
        progress.end("done");

        assertThat(out.toString()).isEqualTo("\r\033[K4,000 events, 200/s\r\033[Kdone\n");
    }

    private ProgressBar progress(boolean isTerminal) {
        return new ProgressBar(
                new PrintWriter(out), ProgressBar.Unit.EVENTS, () -> isTerminal, () -> nowNanos);
    }

    private void pass(long millis) {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(millis);
    }
}
