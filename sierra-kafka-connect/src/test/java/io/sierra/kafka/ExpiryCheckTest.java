package io.sierra.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.testing.SystemTest;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@SystemTest
final class ExpiryCheckTest extends AbstractTaskTest {
    private static final String FAIL = "sierra.fail.on.expired.events";

    @Test
    void deletedStreams_failTheTaskUntilTheGapIsAccepted() throws Exception {
        worker.settings.put("sierra.stream.prefixes", "cart-");
        appendAndDelete("cart-a{1}");
        appendAndDelete("cart-b{1}");
        call("EAPPEND", "cart-{2}", "E");
        assertThatThrownBy(() -> publish(1)).hasMessageContainingAll("cart-a{1}", FAIL + "=false");

        worker.settings.put(FAIL, "false");
        assertThat(publish(1)).containsExactly("cart-{2}");
        assertThat(warnings()).singleElement().asString().contains("cart-a{1}", "cart-b{1}");

        worker.settings.remove(FAIL);
        call("EAPPEND", "cart-{3}", "E");
        assertThat(publish(1)).containsExactly("cart-{3}");
    }

    @Test
    void expiryOfPublishedOrUnselectedEvents_isNotReported() throws Exception {
        worker.settings.put("sierra.stream.prefixes", "cart-");
        worker.settings.put("sierra.event.names", "E");
        call("EAPPEND", "cart-{1}", "E");
        call("EAPPEND", "cart-{1}", "Unselected");
        publish(1);
        call("ETRIM", "cart-{1}", "ALL");
        appendAndDelete("other-{1}");
        appendAndDelete("cart-{2}~");
        call("EAPPEND", "cart-{3}", "E");

        assertThat(publish(1)).containsExactly("cart-{3}");
        assertThat(warnings()).isEmpty();
    }

    @Test
    void retentionPolicy_failsTheTaskWithItsPrefix() throws Exception {
        appendAndExpire("cart-1", "cart-");
        call("EAPPEND", "last", "E");
        assertThatThrownBy(() -> publish(1)).hasMessageContaining("streams cart-*");

        worker.settings.put(FAIL, "false");
        assertThat(publish(1)).containsExactly("last");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "E,RequestCompleted"})
    void expiredReceiptsSnapshotsAndSystemStreams_areNoGaps(String names) throws Exception {
        worker.settings.put("sierra.event.names", names);
        appendAndDelete("request:{1}:a");
        appendAndExpire("request:{2}:b", "request:");
        appendAndDelete("cart-1~");
        call("EAPPEND", "$processor-p-1", "ProcessorChanged");
        call("ETRIM", "$processor-p-1", "KEEP", 0);
        call("EAPPEND", "last", "E");

        assertThat(publish(1)).containsExactly("last");
    }

    @Test
    void erasure_doesNotStopAUserWithoutTombstones() throws Exception {
        worker.settings.put("sierra.stream.prefixes", "cart-");
        grant("+@read", "%R~cart-*");
        call("EAPPEND", "cart-{1}", "E", "secret");
        call("EAPPEND", "cart-{1}~", "Snapshot", "secret");
        call("EERASE", "cart-{1}", "-", "+");
        call("EAPPEND", "cart-{2}", "E");

        assertThat(publish(1)).containsExactly("cart-{2}");
    }

    @Test
    void unreadableTombstones_areReportedWithThePermission() throws Exception {
        worker.settings.put("sierra.stream.prefixes", "cart-");
        appendAndDelete("other-1");
        call("EAPPEND", "cart-1", "E");

        grant("%R~cart-*", "+efeed");
        assertThatThrownBy(() -> publish(1)).hasMessageContaining("kafka %R~$erased +@read");
        grant("+@read");
        assertThatThrownBy(() -> publish(1)).hasMessageContaining("kafka %R~$erased +@read");
        grant("%R~$erased");
        assertThat(publish(1)).containsExactly("cart-1");
    }

    @Test
    void includedTildeStream_isReportedUnlessItHoldsSnapshots() throws Exception {
        worker.settings.put("sierra.include.tilde.streams", "true");
        call("EAPPEND", "cart~", "Snapshot");
        call("EAPPEND", "cart~", "Snapshot");
        call("ETRIM", "cart~", "KEEP", 1);
        appendAndDelete("file~");
        call("EAPPEND", "last", "E");

        assertThatThrownBy(() -> publish(1))
                .hasMessageContaining("file~")
                .hasMessageNotContaining("cart~");
    }

    @Test
    void trimmedSnapshotsThatAreLaterDeleted_areNoGapWithTildeStreams() throws Exception {
        worker.settings.put("sierra.include.tilde.streams", "true");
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

    /** Appends an event, and the tombstone with which a retention policy would expire it. */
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
