package io.sierra.server.retention;

import static io.sierra.server.testing.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.groups.SetAsideStreams;
import io.sierra.server.testing.Reply;
import io.sierra.testing.IntegrationTest;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Rules and trims beside a group of partitions that has set a stream aside. */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class RetainSetAsideTest extends OneNodeTest {
    /** Appends events of which the last one is set aside. */
    private void setAside(String stream, int version) throws Exception {
        calls.append(stream, version);
        calls.ok("EAPPEND " + stream + " Poison");
        calls.setAside(server::connect);
    }

    /** Checks the versions that a new member gets, and works until no stream is aside. */
    private void work(long... versions) throws Exception {
        try (Calls member = new Calls(server.connect())) {
            String id = member.join("Poison");
            for (long version : versions) {
                List<Reply> push = member.nextEvent();
                assertThat(push.get(3).get("stream_version").number()).isEqualTo(version);
                calls.ok("EACK " + id + " " + push.get(2).number());
            }
        }
        SetAsideStreams aside = new SetAsideStreams(server.node());
        while (!aside.firstSequences().isEmpty()) {
            try (Calls member =
                    new Calls(server.connect())) { // its position is stored as it leaves
                member.join("Poison");
                Thread.sleep(50);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"EVENTS 1", "ASKED"})
    void limit_leavesTheStreamFromThatEventOn_untilItIsDone(String rule) throws Exception {
        calls.ok("ERETAIN 客户-* " + rule);
        calls.repeat(9, "XADD 客户-2 MAXLEN 1 * a 1");
        calls.awaitFirst("客户-2", 8); // groups were looked for before there was one
        calls.ok("ERETAIN 客户-1 FOREVER");
        setAside("客户-1", 9);
        calls.ok("ERETAIN 客户-1 REMOVE");

        calls.repeat(15, "XADD 客户-1 MAXLEN 1 * a 1");
        await("it is trimmed", () -> calls.first("客户-1") > 0);
        restart();
        calls.repeat(8, "XADD 客户-1 MAXLEN 1 * a 1");
        calls.repeat(8, "XADD 客户-2 MAXLEN 1 * a 1");
        calls.awaitFirst("客户-2", 16);
        assertThat(calls.first("客户-1")).isBetween(8L, 9L);

        calls.ok("EGROUP g RETRY");
        work(9);
        // One transaction: a trim between these appends would leave too few events for another.
        calls.ok("MULTI");
        calls.repeat(7, "XADD 客户-1 * a 1");
        calls.ok("XADD 客户-1 MAXLEN 1 * a 1");
        calls.ok("EXEC");
        calls.awaitFirst("客户-1", 40);
    }

    /** A name that ends with a star cannot be an exception of an order. */
    @ParameterizedTest
    @CsvSource({"t-*, t-{a}-größe", "t-*, t-{a}*", "t-{a}-größe, t-{a}-größe"})
    void days_leaveTheStreamFromThatEventOn_untilItIsDone(String pattern, String stream)
            throws Exception {
        calls.ok("ERETAIN " + pattern + " DAYS 1");
        setAside(stream, 2);
        calls.append(stream, 2);
        calls.endDay(stream, clock, server.node());
        Calls.pass(1, clock, server.node());
        calls.awaitFirst(stream, 2);

        calls.ok("EGROUP g RETRY");
        work(2);
        Calls.pass(1, clock, server.node());
        calls.awaitFirst(stream, -1);
    }

    @ParameterizedTest
    @CsvSource({"RETRY, BEFORE 3", "SKIP, BEFORE 3", "RETRY, ALL"})
    void trim_takesTheEvent_andTheGroupGoesOnBehindIt(String how, String trim) throws Exception {
        setAside("größe", 2);
        calls.ok("ETRIM größe " + trim);
        calls.repeat(2, "EAPPEND größe Poison");

        assertThat(calls.ok("EGROUP g " + how + " größe").number()).isEqualTo(1);
        work(3, 4);

        calls.ok("ERETAIN größe EVENTS 1");
        calls.append("größe", 12);
        calls.awaitFirst("größe", 16);
    }

    @Test
    void streamWithoutEventsLeft_isForgottenOnceItIsGivenOut() throws Exception {
        setAside("größe", 2);
        calls.ok("ETRIM größe ALL");
        calls.ok("EGROUP g RETRY");
        assertThat(new SetAsideStreams(server.node()).firstSequences()).hasSize(1);

        work();
    }
}
