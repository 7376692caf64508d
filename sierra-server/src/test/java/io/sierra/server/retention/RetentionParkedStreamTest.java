package io.sierra.server.retention;

import static io.sierra.server.testing.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.groups.ParkedStreamFinder;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.SystemTest;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests retention policies and trims on a stream that an {@code EPSUB} group has parked. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
class RetentionParkedStreamTest extends AbstractSingleNodeTest {
    /** Appends events, and parks the stream at the last one. */
    private void park(String stream, int version) throws Exception {
        calls.append(stream, version);
        calls.ok("EAPPEND " + stream + " Poison");
        calls.park(server::connect);
    }

    /** Asserts the versions that a new member receives, then consumes until no stream is parked. */
    private void consume(long... versions) throws Exception {
        try (RetentionTestClient member = new RetentionTestClient(server.connect())) {
            String id = member.join("Poison");
            for (long version : versions) {
                List<RespReply> push = member.nextEvent();
                assertThat(push.get(3).get("stream_version").number()).isEqualTo(version);
                calls.ok("EACK " + id + " " + push.get(2).number());
            }
        }
        ParkedStreamFinder parked = new ParkedStreamFinder(server.node());
        while (!parked.firstNeededSequences().isEmpty()) {
            try (RetentionTestClient member =
                    new RetentionTestClient(server.connect())) { // leaving stores the checkpoint
                member.join("Poison");
                Thread.sleep(50);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"EVENTS 1", "ASKED"})
    void lengthLimit_sparesParkedEventsUntilAcknowledged(String rule) throws Exception {
        calls.ok("ERETAIN 客户-* " + rule);
        calls.repeat(9, "XADD 客户-2 MAXLEN 1 * a 1");
        calls.awaitFirst("客户-2", 8); // retention has listed the groups before any existed
        calls.ok("ERETAIN 客户-1 FOREVER");
        park("客户-1", 9);
        calls.ok("ERETAIN 客户-1 REMOVE");

        calls.repeat(15, "XADD 客户-1 MAXLEN 1 * a 1");
        await("it is trimmed", () -> calls.first("客户-1") > 0);
        restart();
        calls.repeat(8, "XADD 客户-1 MAXLEN 1 * a 1");
        calls.repeat(8, "XADD 客户-2 MAXLEN 1 * a 1");
        calls.awaitFirst("客户-2", 16);
        assertThat(calls.first("客户-1")).isBetween(8L, 9L);

        calls.ok("EGROUP g RETRY");
        consume(9);
        // One transaction: a trim between these appends would leave too few events for another.
        calls.ok("MULTI");
        calls.repeat(7, "XADD 客户-1 * a 1");
        calls.ok("XADD 客户-1 MAXLEN 1 * a 1");
        calls.ok("EXEC");
        calls.awaitFirst("客户-1", 40);
    }

    /** A prefix tombstone cannot exempt a stream whose name ends with {@code *}. */
    @ParameterizedTest
    @CsvSource({"t-*, t-{a}-größe", "t-*, t-{a}*", "t-{a}-größe, t-{a}-größe"})
    void timePolicy_sparesParkedEventsUntilAcknowledged(String pattern, String stream)
            throws Exception {
        calls.ok("ERETAIN " + pattern + " DAYS 1");
        park(stream, 2);
        calls.append(stream, 2);
        calls.endDay(stream, clock, server.node());
        RetentionTestClient.passDays(1, clock, server.node());
        calls.awaitFirst(stream, 2);

        calls.ok("EGROUP g RETRY");
        consume(2);
        RetentionTestClient.passDays(1, clock, server.node());
        calls.awaitFirst(stream, -1);
    }

    @ParameterizedTest
    @CsvSource({"RETRY, BEFORE 3, 2", "SKIP, BEFORE 3, 3", "RETRY, ALL, 2"})
    void explicitTrim_removesParkedEvent_whichTheGroupCanStillRetry(
            String how, String trim, long firstVersion) throws Exception {
        park("größe", 2);
        calls.ok("ETRIM größe " + trim + " FORCE");
        calls.repeat(2, "EAPPEND größe Poison");

        assertThat(calls.ok("EGROUP g " + how + " größe").number()).isEqualTo(1);
        consume(LongStream.rangeClosed(firstVersion, 4).toArray());

        calls.ok("ERETAIN größe EVENTS 1");
        calls.append("größe", 12);
        calls.awaitFirst("größe", 16);
    }

    @Test
    void fullyTrimmedParkedStream_isUnparkedAfterRetry() throws Exception {
        park("größe", 2);
        calls.ok("ETRIM größe ALL FORCE");
        calls.ok("EGROUP g RETRY");
        assertThat(new ParkedStreamFinder(server.node()).firstNeededSequences()).hasSize(1);

        consume(2);
    }
}
