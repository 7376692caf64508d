package io.sierra.server.retention;

import static io.sierra.server.testing.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests ERETAIN on a single node, except for {@code DAYS} policies. */
@IntegrationTest
class RetentionPolicyTest extends AbstractSingleNodeTest {
    private static final String KEY = "0190a000-0000-7000-8000-000000000001";

    private boolean hasFeature() {
        return server.node().features().contains(FormatFeatures.EXPIRED);
    }

    @Test
    void countPolicy_writesOneTombstone_whenAStreamIs25PercentOverItsLimit() throws Exception {
        calls.append("größe-old", 100);
        calls.ok("ERETAIN größe-* EVENTS 40");
        calls.awaitFirst("größe-old", 60);

        calls.append("größe-1", 49);
        calls.append("größe-2", 50);
        calls.awaitFirst("größe-2", 10);
        assertThat(calls.first("größe-1")).isZero();
        calls.append("größe-1", 1);
        calls.awaitFirst("größe-1", 10);
        assertThat(calls.tombstones("StreamTrimmed", PARTITIONS)).hasSize(3);
        await("all are counted", () -> calls.expiredCount(0) == 80);
    }

    @Test
    @SystemTest
    void countPolicy_trimsAllStreams_whenMoreAreDueThanOneStepTakes() throws Exception {
        calls.append("s-old", 9);
        calls.ok("ERETAIN s-* EVENTS 1");
        calls.awaitFirst("s-old", 8);
        StringBuilder append = new StringBuilder("EMAPPEND " + KEY);
        for (int i = 0; i < 1100; i++) {
            append.repeat(" s-" + i + " E", 9);
        }

        calls.ok(append.toString());

        await("all are trimmed", () -> calls.expiredCount(0) == 8 * 1101);
    }

    @Test
    @SystemTest
    void countPolicy_busyStream_getsOneTombstonePerCooldown() throws Exception {
        Duration cooldown = Duration.ofMillis(600); // 30 task intervals of a test server
        calls.ok("ERETAIN 客户-* EVENTS 8");
        long start = System.nanoTime();
        for (int i = 0; i < 20; i++) {
            calls.append("客户-1", 8);
            Thread.sleep(25); // lets retention see each batch of excess events
        }
        calls.awaitFirst("客户-1", 152);

        int cooldowns = (int) Duration.ofNanos(System.nanoTime() - start).dividedBy(cooldown);
        // One tombstone starts the first cooldown, and the backfill pass may add another.
        assertThat(calls.tombstones("StreamTrimmed", PARTITIONS))
                .hasSizeLessThanOrEqualTo(cooldowns + 2);
    }

    @Test
    void countPolicy_trimsStreamWithExplicitPartitionKey() throws Exception {
        calls.ok("ERETAIN 客户-1 EVENTS 1");
        calls.append("客户-10", 9);
        calls.repeat(9, "EAPPEND 客户-1 Named PARTITION_KEY " + KEY);

        await("it is trimmed", () -> calls.firstOf("ESCAN 客户-1 - + PARTITION_KEY " + KEY) == 8);
        assertThat(calls.first("客户-10")).isZero();
    }

    @Test
    void longestMatchingPattern_appliesUntilRemoved() throws Exception {
        List<String> streams = List.of("t-1", "t-keep-1", "t-keep-", "t-keep-few-1", "$t");
        calls.ok("ERETAIN t-keep-* FOREVER");
        calls.ok("ERETAIN t-keep- EVENTS 12");
        calls.ok("ERETAIN t-keep-few-* EVENTS 4");
        calls.ok("ERETAIN * ALL EVENTS 2");
        for (String stream : streams.reversed()) {
            calls.append(stream, 20);
        }
        calls.awaitFirst("t-keep-", 8);
        calls.awaitFirst("t-keep-few-1", 16);
        await("t-1 is trimmed", () -> calls.first("t-1") >= 16);
        assertThat(calls.first("t-keep-1")).isZero();

        calls.ok("ERETAIN t-keep-* REMOVE");
        calls.awaitFirst("t-keep-1", 18);
        assertThat(calls.first("$t")).isZero();
    }

    @Test
    void listing_reportsExpiredEventCount_alsoAfterRestart() throws Exception {
        for (int i = 0; i < 12; i++) {
            calls.ok("EAPPEND t-1 Measured TIMESTAMP " + (1000 + i));
        }
        assertThat(calls.ok("ERETAIN").elements()).isEmpty();
        calls.ok("ERETAIN t-* EVENTS 2");
        calls.ok("ERETAIN jobs ASKED");
        calls.awaitFirst("t-1", 10);
        restart();

        List<RespReply> rules = calls.ok("ERETAIN").elements();
        assertThat(rules)
                .extracting(rule -> rule.get("pattern").text())
                .containsExactly("jobs", "t-*");
        assertThat(rules.getFirst().get("keep").text()).isEqualTo("asked");
        assertThat(rules.getFirst().get("count").isNull()).isTrue();
        assertThat(rules.getFirst().get("oldest").isNull()).isTrue();
        assertThat(rules.getLast().get("count").number()).isEqualTo(2);
        assertThat(rules.getLast().get("gone").number()).isEqualTo(10);
        assertThat(rules.getLast().get("oldest").number()).isEqualTo(1010);
    }

    @Test
    void wildcardPattern_requiresAllKeyword_andErrorReportsAffectedEvents() throws Exception {
        calls.ok("ERETAIN audit-* FOREVER");
        calls.append("audit-1", 30);
        calls.append("a", 15);
        calls.append("b", 12);
        calls.append("c", 3);

        assertThat(calls.error("ERETAIN * EVENTS 10"))
                .isEqualTo(
                        "INVALIDARG pattern * matches all streams, and 7 events of 2 streams would"
                                + " expire: to confirm, add ALL after the pattern");
        assertThat(calls.error("ERETAIN * DAYS 30"))
                .contains("30 events of 3 streams would expire once they are 30 days old");
        assertThat(calls.error("ERETAIN * EVENTS 14")).contains("1 event of 1 stream would expire");
        assertThat(calls.ok("ERETAIN").elements()).hasSize(1);
    }

    @Test
    void invalidArguments_areRejected_andDoNotEnableRetention() {
        Map.of(
                        "$users EVENTS 1",
                        "pattern must not begin with $",
                        "$* ALL DAYS 1",
                        "pattern must not begin with $",
                        "*-log DAYS 1",
                        "one * at its end",
                        " DAYS 1",
                        "pattern must not be empty",
                        "t-* DAYS 0",
                        "number after DAYS must be 1 to 36500, but got 0",
                        "t-* EVENTS -1",
                        "expected number after EVENTS",
                        "t-* WEEKS 1",
                        "expected DAYS, IDLE, EVENTS, FOREVER, ASKED or REMOVE",
                        "t-* FOREVER 1",
                        "expected end of input",
                        "CLOCK",
                        "expected time after CLOCK",
                        "x".repeat(256) + "* DAYS 1",
                        "pattern cannot match any stream id")
                .forEach((words, error) ->
                        assertThat(calls.error("ERETAIN " + words))
                                .startsWith("INVALIDARG")
                                .contains(error));
        assertThat(calls.error("ERETAIN t-* IDLE 36501")).endsWith("1 to 36500, but got 36501");
        assertThat(calls.error("ERETAIN größe* REMOVE"))
                .startsWith("NOTFOUND no retention policy has the pattern 'größe*'");
        assertThat(calls.error("EXPIRE t-1 60")).contains("ERETAIN");
        calls.ok("MULTI");
        assertThat(calls.error("ERETAIN t-* DAYS 1")).contains("inside a transaction");
        assertThat(hasFeature()).isFalse();
    }

    @Test
    void nonAdminUser_cannotSetPolicy() throws Exception {
        calls.ok("ACL SETUSER writer on nopass ~* +@write +@read +@erase");
        calls.ok("AUTH writer any");

        assertThat(calls.error("ERETAIN t-* DAYS 1")).startsWith("NOPERM");
    }

    @Test
    void settingPolicy_requiresWriteAccessToAllMatchingStreams() {
        calls.ok("ERETAIN audit FOREVER");
        calls.ok("ACL SETUSER team on nopass %R~* ~客户-* ~größe ~größe~ +eretain +etrim");
        calls.ok("AUTH team any");

        for (String words :
                List.of(
                        "* ALL DAYS 1",
                        "客* DAYS 1",
                        "größe* DAYS 1",
                        "t-1 EVENTS 1",
                        "audit REMOVE")) {
            assertThat(calls.error("ERETAIN " + words)).startsWith("NOPERM");
        }
        for (String words :
                List.of("客户-* DAYS 1", "客户-a* DAYS 1", "größe EVENTS 1", "größe REMOVE")) {
            calls.ok("ERETAIN " + words);
        }
    }

    /** The second key maps to the partition that holds the real {@code $retention} stream. */
    @ParameterizedTest
    @CsvSource({"0190a000-0000-7000-8000-000000000001", "0190a000-0000-7000-8000-400000000001"})
    void clientStreamNamedRetention_staysReadable_andSetsNoPolicy(String key) throws Exception {
        String rules = "{\"rules\":[{\"pattern\":\"*\",\"keep\":\"events\",\"count\":1}]}";
        String append = "EAPPEND $retention RuleSet PAYLOAD " + rules + " PARTITION_KEY ";
        calls.repeat(2, append + key);
        assertThat(hasFeature()).isFalse();
        assertThat(calls.error(append + SystemStreams.KEY_OF_RULES)).endsWith("use ERETAIN");

        calls.ok("ERETAIN t-* FOREVER");
        calls.ok("ERETAIN u-* FOREVER");
        restart();

        assertThat(hasFeature()).isTrue();
        assertThat(calls.ok("ERETAIN").elements()).hasSize(2);
        assertThat(calls.ok("ESCAN $retention - + PARTITION_KEY " + key).events()).hasSize(2);
        assertThat(calls.error(append + key)).endsWith("use ERETAIN");
        assertThat(calls.error("EERASE $retention - + PARTITION_KEY " + SystemStreams.KEY_OF_RULES))
                .endsWith("is a system stream and cannot be erased or trimmed");
    }

    @Test
    void xaddTrimOptions_applyOnlyIfTheRetentionPolicyAllowsThem() throws Exception {
        calls.ok("ERETAIN jobs-* ASKED");
        calls.repeat(30, "XADD other MAXLEN 5 * a 1");
        calls.repeat(30, "XADD jobs-silent * a 1");
        calls.repeat(12, "XADD jobs-few MAXLEN 5 * a 1");
        calls.repeat(29, "XADD jobs-1 * a 1");
        calls.ok("XADD jobs-1 MAXLEN ~ 5 * a 1");
        calls.awaitFirst("jobs-1", 25);

        calls.repeat(20, "XADD jobs-2 * a 1");
        String id = calls.ok("XADD jobs-2 * a 1").text();
        calls.ok("XADD jobs-2 MINID " + id + " * a 1");
        calls.awaitFirst("jobs-2", 20);
        assertThat(List.of("other", "jobs-silent", "jobs-few")).allMatch(s -> calls.first(s) == 0);
        assertThat(calls.ok("INFO stats").text()).contains("untrimmed_appends:30\r");
    }

    @Test
    void entriesNeededByConsumerGroup_areNotTrimmed() throws Exception {
        for (String stream : List.of("jobs-asked", "jobs-limited")) {
            calls.repeat(30, "XADD " + stream + " * a 1");
            calls.ok("XGROUP CREATE " + stream + " g 0");
            calls.ok("XREADGROUP GROUP g w COUNT 12 NOACK STREAMS " + stream + " >");
        }
        calls.ok("XREADGROUP GROUP g w COUNT 1 STREAMS jobs-limited >");
        calls.ok("ERETAIN jobs-asked ASKED");
        calls.ok("ERETAIN jobs-* EVENTS 2");
        calls.ok("XADD jobs-asked MAXLEN 2 * a 1");

        calls.awaitFirst("jobs-asked", 12);
        calls.awaitFirst("jobs-limited", 12);
    }

    @Test
    @SystemTest
    void groupStreams_areTrimmedToNewestStates_onlyIfRetentionIsEnabled() throws Exception {
        try (RetentionTestClient member = new RetentionTestClient(server.connect())) {
            member.ok("HELLO 3");
            member.ok("EPSUB * FROM 0 WITH GROUP größe");
        }
        String state =
                calls.ok("ESCAN $group-größe + - COUNT 1")
                        .events()
                        .getFirst()
                        .get("payload")
                        .text();
        calls.append("$group-mine", 1);
        for (String stream : List.of("$group-mine", "$group-copy")) {
            for (int i = 0; i < GroupStateHistoryTrimmer.MIN_TRIMMED_STATES + 10; i++) {
                server.appendUnchecked(
                        stream, StreamId.of(stream).defaultPartitionKey(), "GroupChanged", state);
            }
        }
        restart();
        assertThat(calls.first("$group-copy")).isZero();
        assertThat(hasFeature()).isFalse();

        isEnabled = true;
        restart();
        calls.awaitFirst("$group-copy", GroupStateHistoryTrimmer.MIN_TRIMMED_STATES + 6);
        assertThat(calls.first("$group-mine")).as("begins with an event of a client").isZero();
        assertThat(calls.ok("ESUBS GROUPS").elements())
                .extracting(group -> group.get("group").text())
                .contains("copy");
    }
}
