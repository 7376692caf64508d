package io.sierra.server.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.SystemStream.Change;
import io.sierra.server.testing.FakeNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class SystemStreamTest {
    private static final StreamId ID = StreamId.of("settings");

    private final FakeNode node = new FakeNode();
    private final SystemStream<Exception> stream =
            new SystemStream<>(
                    node,
                    ID,
                    ID.defaultPartitionKey(),
                    /* retryBackoff= */ Duration.ZERO,
                    failure -> new Exception(failure.getClass().getSimpleName()));
    private final List<Long> appended = new ArrayList<>();
    private int attempts;

    @AfterEach
    void closeNode() {
        node.close();
    }

    private Change changeAt(long baseVersion) {
        attempts++;
        return new Change("Changed", new byte[0], baseVersion, appended::add);
    }

    @Test
    void compareAndAppend_noChange_appendsNothing() throws Exception {
        assertThat(stream.compareAndAppend(() -> null)).isFalse();

        assertThat(node.reader().watermark(stream.partitionId())).isZero();
    }

    @Test
    void compareAndAppend_conflict_preparesAgainAndReportsVersion() throws Exception {
        assertThat(stream.compareAndAppend(() -> changeAt(-1))).isTrue();
        attempts = 0;

        assertThat(stream.compareAndAppend(() -> changeAt(attempts == 0 ? -1 : 0))).isTrue();

        assertThat(attempts).isEqualTo(2);
        assertThat(appended).containsExactly(0L, 1L);
    }

    @Test
    void compareAndAppend_endlessConflicts_throwsAfterHundredAttempts() {
        assertThatThrownBy(() -> stream.compareAndAppend(() -> changeAt(7)))
                .hasMessage("WrongExpectedVersion");

        assertThat(attempts).isEqualTo(100);
        assertThat(appended).isEmpty();
    }

    @Test
    void compareAndAppend_limitOfOne_doesNotRetry() {
        assertThatThrownBy(() -> stream.compareAndAppend(/* maxAttempts= */ 1, () -> changeAt(7)))
                .hasMessage("WrongExpectedVersion");

        assertThat(attempts).isOne();
    }

    @Test
    void compareAndAppend_otherFailure_throwsWithoutRetry() {
        node.rejectAppendsWith(new Failure.ShuttingDown());

        assertThatThrownBy(() -> stream.compareAndAppend(() -> changeAt(-1)))
                .hasMessage("ShuttingDown");

        assertThat(attempts).isOne();
    }

    @Test
    void refresh_loadsOnlyWhenWatermarkHasMoved() throws Exception {
        List<Long> loaded = new ArrayList<>();

        assertThat(stream.refresh(node.reader(), loaded::add)).isTrue();
        assertThat(stream.refresh(node.reader(), loaded::add)).isFalse();
        assertThat(stream.compareAndAppend(() -> changeAt(-1))).isTrue();
        assertThat(stream.refresh(node.reader(), loaded::add)).isTrue();

        assertThat(loaded).containsExactly(0L, 1L);
    }

    @Test
    void refresh_afterFailedLoad_loadsAgain() throws IOException {
        SystemStream.Loader failing =
                _ -> {
                    throw new IOException("unreadable");
                };
        assertThatThrownBy(() -> stream.refresh(node.reader(), failing)).hasMessage("unreadable");

        assertThat(stream.refresh(node.reader(), _ -> {})).isTrue();
    }
}
