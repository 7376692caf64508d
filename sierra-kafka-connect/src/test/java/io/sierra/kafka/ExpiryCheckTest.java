package io.sierra.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.id.SystemStreams;
import io.sierra.testing.IntegrationTest;
import org.junit.jupiter.api.Test;

@IntegrationTest
final class ExpiryCheckTest extends AbstractTaskTest {
    private static final String FAIL = "sierra.fail.on.expired.events";

    @Test
    void deletedStreams_failTheTaskUntilTheGapIsAccepted() throws Exception {
        worker.settings.put("sierra.stream.prefixes", "cart-");
        appendAndDelete("cart-a{1}");
        appendAndDelete("cart-b{1}");
        call("EAPPEND", "cart-{2}", "E");
        worker.settings.put(FAIL, "true");
        assertThatThrownBy(() -> publish(1)).hasMessageContainingAll("cart-a{1}", FAIL + "=false");

        worker.settings.put(FAIL, "false");
        assertThat(publish(1)).containsExactly("cart-{2}");
        assertThat(warnings()).singleElement().asString().contains("cart-a{1}", "cart-b{1}");

        worker.settings.put(FAIL, "true");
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
    void retentionPolicy_isReportedByItsPrefix() throws Exception {
        long partition = call("EAPPEND", "cart-1", "E").asDictionary().number("partition_id");
        server.appendUnchecked(
                "$erased",
                SystemStreams.keyOfOrders((int) partition),
                "PrefixExpired",
                "{\"prefix\":\"cart-\",\"except\":[],\"first_sequence\":0,\"last_sequence\":0}");
        call("EAPPEND", "last", "E");

        assertThat(publish(1)).containsExactly("last");
        assertThat(warnings()).singleElement().asString().contains("streams cart-*");
    }

    @Test
    void unreadableTombstones_areReportedWithThePermission() throws Exception {
        worker.settings.put("sierra.stream.prefixes", "cart-");
        worker.settings.put(FAIL, "true");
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

        assertThat(publish(1)).containsExactly("last");
        assertThat(warnings()).singleElement().asString().contains("file~").doesNotContain("cart~");
    }

    private void appendAndDelete(String stream) {
        call("EAPPEND", stream, "E");
        call("ETRIM", stream, "ALL");
    }
}
