package io.sierra.consumers.gaps;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.gaps.GapPolicy.Completeness;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.testing.SteppedStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the first hole of a partition whose tombstones take two reads. */
final class TombstoneBudgetTest {
    private final SteppedStore fixture = new SteppedStore(1, 1_000);

    TombstoneBudgetTest() throws IOException {}

    @BeforeEach
    void deleteStreams() throws IOException {
        delete("cart-1");
        for (int i = 0; i < 300; i++) {
            delete("other-" + i);
        }
    }

    @AfterEach
    void close() throws IOException {
        fixture.close();
    }

    @Test
    void spentBudget_leavesTheHoleToTheNextGuard() throws IOException {
        GapCheck check = checkOf(Completeness.HISTORY);

        assertThat(checkFirstHole(check)).isEqualTo(Verdict.UNDECIDED);
        assertThat(checkFirstHole(check).error()).startsWith("EXPIRED events of stream 'cart-1'");
    }

    @Test
    void newFollower_readsNoOldTombstones() throws IOException {
        fixture.nowMillis += Duration.ofDays(1).toMillis();

        assertThat(checkFirstHole(checkOf(Completeness.SINCE_START))).isEqualTo(Verdict.PASS);
    }

    private GapCheck checkOf(Completeness completeness) {
        return new GapCheck(
                GapPolicy.withoutStart(completeness, GapPolicy.ALLOWS_NONE)
                        .withStart(fixture.nowMillis + 1, /* eraseDelayMillis= */ 0),
                RequiredEvents.of(StreamPrefixes.of("cart-"), List.of(), null, null),
                ConsumerClock.SYSTEM);
    }

    private Verdict checkFirstHole(GapCheck check) throws IOException {
        EventReader reader = fixture.store.engine().reader();
        return new CompletenessGuard(check, reader, new TombstoneBudget(1))
                .check(0, new SequenceRange(0, 1), /* readEnd= */ 2);
    }

    private void delete(String name) throws IOException {
        StreamId stream = StreamId.of(name);
        byte[] text = {'E'};
        NewEvent event =
                new NewEvent(stream, text, null, ExpectedVersion.any(), NewEvent.NOW, text, text);
        var _ = fixture.store.append(fixture.store.partitionKeyOf(stream), List.of(event));
        assertThat(fixture.store.trimAll(stream)).isEqualTo(1);
    }
}
