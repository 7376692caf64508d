package io.sierra.consumers.groups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.ManualClock;
import io.sierra.storage.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which events count as a member's backlog, and what counts as their age. */
final class BacklogAgeCheckerTest {
    private static final UUID MEMBER = new UUID(0, 1);
    private static final long YEAR_2001 = 1_000_000_000_000L;
    private static final long YEAR_2096 = 4_000_000_000_000L;

    private final ManualClock clock = new ManualClock();
    private @TempDir Path directory;
    private LocalNode node;
    private BacklogAgeChecker backlogs;
    private FailedStreams failed = FailedStreams.NONE;

    @BeforeEach
    void open() throws IOException {
        StoreOptions store =
                StoreOptions.defaults()
                        .withPartitioning(1, 1)
                        .withSegmentSizeBytes(1 << 20)
                        .withEraseDelayMillis(Duration.ofHours(1).toMillis());
        node = LocalNode.open(NodeOptions.in(directory).withStore(store));
        backlogs = new BacklogAgeChecker(node, clock);
    }

    @AfterEach
    void close() {
        node.close();
    }

    private void append(String stream, long timestampMillis) {
        StreamId id = StreamId.of(stream);
        NewEvent event =
                new NewEvent(
                        id,
                        "E".getBytes(UTF_8),
                        /* id= */ null,
                        ExpectedVersion.any(),
                        timestampMillis,
                        /* payload= */ new byte[0],
                        /* metadata= */ new byte[0]);
        assertThat(BlockingAppend.append(node, new Command.Append(id.defaultPartitionKey(), event)))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private void runFor(int minutes) {
        for (int i = 0; i < minutes; i++) {
            backlogs.recordEndsIfDue();
            clock.advance(Duration.ofMinutes(1));
        }
    }

    private boolean isOldAt(long checkpoint) throws IOException {
        GroupPartitionState partition = new GroupPartitionState(0, MEMBER).withFailures(failed);
        ConsumerGroup group =
                new ConsumerGroup(
                        new GroupFilter(List.of(), "cart"), 0, List.of(), List.of(partition));
        return backlogs.isOld(
                new GroupState(group, GroupOptions.DEFAULT), MEMBER, Map.of(0, checkpoint));
    }

    @ParameterizedTest
    @ValueSource(longs = {NewEvent.NOW, YEAR_2001, YEAR_2096})
    void age_countsFromTheAppend_whateverTheTimestamp(long timestampMillis) throws IOException {
        append("cart", timestampMillis);

        runFor(29);
        assertThat(isOldAt(0)).isFalse();
        runFor(2);
        assertThat(isOldAt(0)).isTrue();
        assertThat(isOldAt(1)).isFalse();
    }

    @Test
    void eventFromBeforeTheFirstMember_isAsOldAsTheNextAssignedTimestamp() throws IOException {
        append("cart", YEAR_2096);
        append("other", NewEvent.NOW);
        append("cart", YEAR_2001);
        clock.advance(Duration.ofMinutes(31));
        runFor(1);

        assertThat(isOldAt(0)).isTrue();
        assertThat(isOldAt(1)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"PARKED,0,false", "DELAYED,0,false", "RELEASED,1,true", "HELD,1,true"})
    void backlog_includesReleasedStreams_butNoFailedOnes(
            FailedStream.State state, long checkpoint, boolean isOld) throws IOException {
        append("cart", NewEvent.NOW);
        append("other", NewEvent.NOW);
        failed =
                failed.withStream(
                        new FailedStream("cart", 0, 0, 0, state, 0, FailedStream.Attempts.NONE));
        runFor(31);

        assertThat(isOldAt(checkpoint)).isEqualTo(isOld);
    }
}
