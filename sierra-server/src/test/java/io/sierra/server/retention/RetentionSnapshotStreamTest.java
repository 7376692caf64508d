package io.sierra.server.retention;

import static io.sierra.server.testing.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests retention of snapshot streams, which share a hash tag with their base streams. */
@SystemTest
class RetentionSnapshotStreamTest extends AbstractSingleNodeTest {
    /** Appends to {@code a} and, under another key in the same partition, to {@code a~}. */
    private String appendUnrelated(int events) throws IOException {
        int partition = RetentionTestClient.partitionOf("a", server.node());
        PartitionKey key =
                IntStream.iterate(0, i -> i + 1)
                        .mapToObj(i -> StreamId.of("key-" + i).defaultPartitionKey())
                        .filter(k -> server.node().partitioning().partitionOf(k) == partition)
                        .findFirst()
                        .orElseThrow();
        calls.repeat(events, "EAPPEND a~ Named PARTITION_KEY " + key);
        calls.append("a", events);
        return "ESCAN a~ - + PARTITION_KEY " + key;
    }

    private void passTwoDays(String stream) throws Exception {
        calls.endDay(stream, clock, server.node());
        RetentionTestClient.passDays(1, clock, server.node());
    }

    @Test
    void foreverPolicy_protectsSnapshotStreamUntilRemoved() throws Exception {
        calls.ok("ERETAIN t-{a}-keep FOREVER");
        calls.ok("ERETAIN t-* DAYS 1");
        calls.append("t-{a}-keep", 2);
        calls.append("t-{a}-keep~", 2);
        calls.append("t-{a}~", 2);
        passTwoDays("t-{a}~");
        calls.awaitFirst("t-{a}~", -1);
        assertThat(calls.first("t-{a}-keep~")).isZero();

        calls.ok("ERETAIN t-{a}-keep REMOVE");
        RetentionTestClient.passDays(1, clock, server.node());
        calls.awaitFirst("t-{a}-keep~", -1);
    }

    @Test
    void timePolicy_expiresSnapshots_butNoUnrelatedStream() throws Exception {
        calls.ok("ERETAIN a DAYS 1");
        calls.ok("ERETAIN {b} DAYS 1");
        String unrelated = appendUnrelated(2);
        calls.append("{b}", 2);
        calls.append("{b}-between", 2);
        calls.append("{b}~", 2);
        passTwoDays("a");

        calls.awaitFirst("{b}~", -1);
        calls.awaitFirst("a", -1);
        assertThat(calls.first("{b}-between")).isZero();
        assertThat(calls.firstOf(unrelated)).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void countPolicy_trimsSnapshots_butNoUnrelatedStream(boolean isPolicyFirst) throws Exception {
        if (isPolicyFirst) {
            setEventPolicies();
        }
        String unrelated = appendUnrelated(9);
        calls.append("{b}", 1);
        calls.append("{b}~", 9);
        if (!isPolicyFirst) {
            setEventPolicies();
        }

        calls.awaitFirst("{b}~", 8);
        calls.awaitFirst("a", 8);
        assertThat(calls.firstOf(unrelated)).isZero();
        await("the snapshots are counted", () -> calls.expiredCount(1) == 8);
    }

    @Test
    void timePolicy_keepsNewestSnapshot_untilTheStreamIsEmpty() throws Exception {
        calls.ok("ERETAIN {b} DAYS 1");
        calls.append("{b}", 2);
        calls.append("{b}~", 3);
        calls.endDay("{b}", clock, server.node());
        calls.append("{b}", 1);
        calls.endDay("{b}", clock, server.node());

        calls.awaitFirst("{b}~", 2);
        assertThat(calls.first("{b}")).isEqualTo(2);

        RetentionTestClient.passDays(2, clock, server.node());
        calls.awaitFirst("{b}~", -1);
    }

    @Test
    void countPolicy_keepsNewestUsableSnapshotOfEachKind() throws Exception {
        String snapshot =
                "EAPPEND {b}~ Snapshot METADATA {\"stream_version\":%d,\"event_version\":%d}";
        calls.append("{b}", 3);
        calls.ok("ETRIM {b} KEEP 1");
        calls.ok(snapshot.formatted(0, 1));
        calls.repeat(9, snapshot.formatted(1, 2));
        calls.repeat(9, snapshot.formatted(2, 3));

        assertThat(calls.ok("ERETAIN {b} EVENTS 1 DRYRUN").get("events").number()).isEqualTo(9);
        calls.ok("ERETAIN {b} EVENTS 1");

        calls.awaitFirst("{b}~", 9);
    }

    private void setEventPolicies() {
        calls.ok("ERETAIN a EVENTS 1");
        calls.ok("ERETAIN {b} EVENTS 1");
    }

    @Test
    void xaddMaxlen_trimsSnapshots_butNoUnrelatedStream() throws Exception {
        calls.ok("ERETAIN a ASKED");
        calls.ok("ERETAIN {b} ASKED");
        calls.append("a", 1);
        calls.append("{b}", 1);
        calls.repeat(9, "XADD a~ MAXLEN 1 * n 1");
        calls.repeat(9, "XADD {b}~ MAXLEN 1 * n 1");

        calls.awaitFirst("{b}~", 8);
        assertThat(calls.first("a~")).isZero();
    }
}
