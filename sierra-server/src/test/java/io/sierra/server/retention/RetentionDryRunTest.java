package io.sierra.server.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespReply;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@IntegrationTest
class RetentionDryRunTest extends AbstractSingleNodeTest {
    @BeforeEach
    void append() {
        calls.ok("HELLO 3");
        append("t-{1}", 5, 1000);
        append("t-{1}~", 3, 2000);
        append("t-2", 2, 3000);
        append("u", 4, 10);
    }

    private void append(String stream, int events, long firstMillis) {
        for (int i = 0; i < events; i++) {
            calls.ok("EAPPEND " + stream + " Measured TIMESTAMP " + (firstMillis + i));
        }
    }

    private String preview(String change) {
        RespReply reply = calls.ok("ERETAIN " + change + " DRYRUN");
        assertThat(reply.get("complete").bool()).isTrue();
        List<String> numbers =
                Stream.of("matched", "streams", "events", "oldest", "newest")
                        .map(reply::get)
                        .map(value -> value.isNull() ? "-" : "" + value.number())
                        .toList();
        return numbers
                + " "
                + reply.get("sample").elements().stream().map(RespReply::text).toList();
    }

    @Test
    void dryRun_previewsEveryKindOfPolicy_andChangesNothing() {
        assertThat(preview("t-* EVENTS 2")).isEqualTo("[3, 2, 4, 1000, 2000] [t-{1}, t-{1}~]");
        assertThat(preview("t-* DAYS 9")).isEqualTo("[3, 3, 10, 1000, 3001] [t-2, t-{1}, t-{1}~]");
        assertThat(preview("t-{1} DAYS 9")).isEqualTo("[2, 2, 8, 1000, 2002] [t-{1}, t-{1}~]");
        assertThat(preview("t-* FOREVER")).isEqualTo("[3, 0, 0, -, -] []");
        assertThat(preview("u ASKED")).isEqualTo("[1, 0, 0, -, -] []");
        assertThat(preview("t DAYS 1")).isEqualTo("[0, 0, 0, -, -] []");
        assertThat(preview("* EVENTS 3"))
                .isEqualTo(preview("* ALL EVENTS 3"))
                .isEqualTo(preview("* EVENTS 3 ALL"))
                .isEqualTo("[4, 2, 3, 10, 1001] [t-{1}, u]");
        assertThat(calls.error("ERETAIN t-* REMOVE DRYRUN")).startsWith("NOTFOUND");
        assertThat(calls.error("ERETAIN CLOCK 2026-01-01 DRYRUN")).contains("end of input");

        assertThat(calls.ok("ERETAIN").elements()).isEmpty();
        assertThat(server.node().features()).doesNotContain(FormatFeatures.EXPIRED);
    }

    @Test
    void dryRun_excludesMoreSpecificPolicies_andPreviewsTheirRemoval() {
        calls.ok("ERETAIN t-{1} FOREVER");
        assertThat(preview("t-* DAYS 9")).isEqualTo("[1, 1, 2, 3000, 3001] [t-2]");
        assertThat(preview("t-{1} REMOVE")).isEqualTo("[2, 0, 0, -, -] []");

        calls.ok("ERETAIN t-* EVENTS 2");
        assertThat(preview("t-{1} REMOVE")).isEqualTo("[2, 2, 4, 1000, 2000] [t-{1}, t-{1}~]");
        assertThat(calls.ok("ERETAIN").elements()).hasSize(2);
    }

    @Test
    void streamUnderAnotherPartitionKey_isNotCountedAsSnapshotStream() {
        append("u~", 2, 20);

        assertThat(preview("u DAYS 9")).endsWith("1, 4, 10, 13] [u]");
    }

    @Test
    void tooManyStreams_giveAnIncompleteResult() throws IOException {
        PolicyPreview listed = previewWithLimits(/* maxListed= */ 2, /* maxRead= */ 9);
        assertThat(listed.isComplete()).isFalse();
        assertThat(listed.streams()).isEqualTo(2);

        PolicyPreview read = previewWithLimits(/* maxListed= */ 9, /* maxRead= */ 1);
        assertThat(read.isComplete()).isFalse();
        assertThat(read.events()).isEqualTo(10);
    }

    private PolicyPreview previewWithLimits(int maxListed, int maxRead) throws IOException {
        return new PolicyDryRun(
                        server.node(), new PolicyVisibility(/* user= */ null), maxListed, maxRead)
                .ofSetting(
                        PolicySet.NONE, new RetentionPolicy("t-*", RetentionPolicy.Keep.DAYS, 1));
    }
}
