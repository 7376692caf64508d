package io.sierra.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.testing.SystemTest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@SystemTest
final class ExpiryCheckTest extends AbstractTaskTest {
    private static final String FAIL = "sierra.fail.on.expired.events";
    private static final String UNTIL = "sierra.allow.expired.until";
    private static final String TILDE = "sierra.include.tilde.streams";

    @Test
    void newOrResetConnector_startsAtWhatExists() throws Exception {
        appendAndDelete("cart-a{1}");
        appendAndExpire("old-{1}", "old-");
        call("EAPPEND", "cart-b{1}", "E");
        assertThat(publish(1)).containsExactly("cart-b{1}");

        appendAndDelete("cart-c{1}");
        resetOffsets();
        assertThat(publish(1)).containsExactly("cart-b{1}");
        assertThat(warnings()).isEmpty();
    }

    private void resetOffsets() {
        worker.close();
        Map<Map<String, ?>, Map<String, ?>> removed = new HashMap<>();
        worker.offsets.keySet().forEach(partition -> removed.put(partition, null));
        assertThat(new SierraSourceConnector().alterOffsets(worker.settings, removed)).isTrue();
        worker.offsets.clear();
    }

    @Test
    void streamDeletedWhileTheTaskIsStopped_isPublished() throws Exception {
        appendAndDelete("old-{2}");
        publishFirstRecordAndStop();
        appendAndDelete("cart-{2}");

        assertThat(publish(1)).containsExactly("cart-{2}");
    }

    @Test
    void restartBeforeTheFirstOffset_keepsTheStart() throws Exception {
        grant("+@read", "%R~*", "+eappend", "~$processor-kafka-connect-*");
        appendAndExpire("old-{1}", "old-");
        call("EAPPEND", "first-{1}", "E");
        worker.restart();
        worker.take(1);
        worker.close();
        appendAndDelete("cart-{1}");
        call("EAPPEND", "last-{1}", "E");

        assertThat(publish(2)).containsExactly("first-{1}", "cart-{1}", "last-{1}");
        assertThat(warnings()).isEmpty();
    }

    @Test
    void userWhoCannotStoreTheStart_countsEveryTrimAsLater() throws Exception {
        grant("+@read", "%R~*");
        appendAndExpire("old-{1}", "old-");
        call("EAPPEND", "last-{1}", "E");

        acceptGap("prefix 'old-'");

        assertThat(publish(1)).containsExactly("last-{1}");
        assertThat(warnings()).first().asString().contains("+eappend ~$processor-kafka-connect-*");
    }

    @Test
    void offsetsWithoutAStart_countEveryTrimAsLater() throws Exception {
        appendAndExpire("old-{2}", "old-");
        publishFirstRecordAndStop();
        for (var offset : worker.offsets.values()) {
            offset.keySet().removeAll(List.of("since", "passed"));
        }

        assertThatThrownBy(() -> publish(1)).hasMessageContaining("prefix 'old-'");
    }

    @Test
    void gap_failsTheTaskUntilItIsAccepted_andSoDoesTheNext() throws Exception {
        publishFirstRecordAndStop();
        appendAndExpire("cart-{1}", "cart-");
        call("EAPPEND", "last-{1}", "E");
        acceptGap("prefix 'cart-'");
        assertThat(publish(1)).containsExactly("last-{1}");

        worker.close();
        appendAndExpire("order-{1}", "order-");
        assertThatThrownBy(() -> publish(1)).hasMessageContaining("prefix 'order-'");
    }

    @Test
    void acceptingAllGaps_logsThem_andPublishesWhatRemains() throws Exception {
        worker.settings.put(FAIL, "false");
        publishFirstRecordAndStop();
        appendAndExpire("cart-{1}", "cart-");
        appendAndDelete("order-{1}");

        assertThat(publish(1)).containsExactly("order-{1}");
        assertThat(warnings()).singleElement().asString().contains("prefix 'cart-'");
    }

    @Test
    void userWithoutTombstones_getsOnlyTheGapsOfItsStreams() throws Exception {
        worker.settings.put("sierra.stream.prefixes", "first-,cart-");
        grant("+@read", "%R~first-*", "%R~cart-*");
        publishFirstRecordAndStop();
        appendAndExpire("other-{1}", "other-");
        call("EAPPEND", "cart-a{1}", "E", "secret");
        call("EAPPEND", "cart-a{1}~", "Snapshot", "secret");
        call("EERASE", "cart-a{1}", "-", "+");
        call("EAPPEND", "cart-b{1}", "E");
        assertThat(publish(1)).containsExactly("cart-b{1}");

        worker.close();
        appendAndExpire("cart-{2}", "cart-");
        assertThatThrownBy(() -> publish(1)).hasMessageContaining("prefix 'cart-'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "E,RequestCompleted"})
    void expiredReceiptsSnapshotsAndSystemStreams_areNoGaps(String names) throws Exception {
        worker.settings.put("sierra.event.names", names);
        publishFirstRecordAndStop();
        appendAndDelete("request:{1}:a");
        appendAndExpire("request:{2}:b", "request:");
        appendAndDelete("cart-1~");
        call("EAPPEND", "$processor-p-1", "ProcessorChanged");
        call("ETRIM", "$processor-p-1", "KEEP", 0);
        call("EAPPEND", "last", "E");

        assertThat(publish(1)).containsExactly("last");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "first-,cart,file,last"})
    void includedTildeStream_isReportedUnlessItHoldsSnapshots(String prefixes) throws Exception {
        worker.settings.put(TILDE, "true");
        worker.settings.put("sierra.stream.prefixes", prefixes);
        appendAndDelete("file-old~");
        publishFirstRecordAndStop();
        call("EAPPEND", "cart~", "Snapshot");
        call("EAPPEND", "cart~", "Snapshot");
        call("ETRIM", "cart~", "KEEP", 1);
        appendAndDelete("file~");
        call("EAPPEND", "last", "E");

        acceptGap("'file~'");
        assertThat(publish(1)).containsExactly("last");
    }

    @Test
    void tildeStreamThatTheRunningTaskHasPublished_canBeDeleted() throws Exception {
        worker.settings.put(TILDE, "true");
        call("EAPPEND", "file-{1}~", "E");
        publish(1);
        call("ETRIM", "file-{1}~", "ALL");
        call("EAPPEND", "last-{1}", "E");

        assertThat(worker.take(1)).hasSize(1);
    }

    @Test
    void trimmedSnapshotsThatAreLaterDeleted_areNoGapWithTildeStreams() throws Exception {
        worker.settings.put(TILDE, "true");
        call("EAPPEND", "erased-{1}", "E");
        call("EAPPEND", "deleted-{1}", "E");
        publish(2);
        for (String snapshots : List.of("erased-{1}~", "deleted-{1}~")) {
            call("EAPPEND", snapshots, "Snapshot");
            call("EAPPEND", snapshots, "Snapshot");
            call("ETRIM", snapshots, "KEEP", 1);
        }
        call("EERASE", "erased-{1}", "-", "+");
        call("ETRIM", "deleted-{1}", "ALL");
        call("EAPPEND", "last", "E");

        assertThat(publish(1)).containsExactly("last");
    }

    /** Makes Connect store the connector's start. */
    private void publishFirstRecordAndStop() throws InterruptedException {
        call("EAPPEND", "first-{1}", "E");
        assertThat(publish(1)).containsExactly("first-{1}");
        worker.close();
    }

    /** Expects the task to fail, and applies the setting that ends its error. */
    private void acceptGap(String cause) {
        Throwable failure = catchThrowable(() -> publish(1));
        assertThat(failure).hasMessageContainingAll(cause, UNTIL + "=");
        worker.settings.put(UNTIL, String.valueOf(failure.getMessage()).replaceFirst(".*=", ""));
    }

    /** Appends an event, and a tombstone of 0.11.0, which hides the event from all consumers. */
    private void appendAndExpire(String stream, String prefix) throws Exception {
        RespValue.Dictionary appended = call("EAPPEND", stream, "E").asDictionary();
        long sequence = appended.number("partition_sequence");
        server.appendUnchecked(
                "$erased",
                SystemStreams.keyOfOrders((int) appended.number("partition_id")),
                "PrefixExpired",
                "{\"prefix\":\"%s\",\"except\":[],\"first_sequence\":%d,\"last_sequence\":%d}"
                        .formatted(prefix, sequence, sequence));
    }

    private void appendAndDelete(String stream) {
        call("EAPPEND", stream, "E");
        call("ETRIM", stream, "ALL");
    }
}
