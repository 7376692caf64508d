package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.ServerUnderTest;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/** Tests EREAD and EPREAD with NAMES and STREAMPREFIX filters, which return resume positions. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class FilteredPollTest {
    /** The partition of the stream user-123. */
    private static final String PARTITION = "21";

    private ServerUnderTest server;
    private RespClient client;

    @BeforeEach
    void start() throws IOException {
        server = new RealServer();
        client = server.connect();
        client.call("HELLO", "3");
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    @Test
    void noMatch_returnsResumePositions() throws IOException {
        append("user-123", "Placed", "Placed", "Paid");

        assertThat(
                        client.callWithText(
                                "EREAD",
                                "NAMES",
                                "1",
                                "Sent",
                                "STREAMS",
                                "user-123",
                                "b",
                                "0",
                                "7"))
                .isEqualTo(
                        lines("%2|$8|user-123|%2|+events|*0|+next|:3")
                                + lines("$1|b|%2|+events|*0|+next|:7"));
        client.call("HELLO", "2");
        assertThat(
                        client.callWithText(
                                "EPREAD", "NAMES", "1", "Sent", "PARTITIONS", PARTITION, "1"))
                .isEqualTo(lines("*1|*2|$2|21|*4|$6|events|*0|$4|next|:3"));
    }

    @Test
    void matches_areLimitedByCount_andTheNextPollResumes() throws IOException {
        append("user-123", "Placed", "größe", "客户", "größe", "Placed");

        String first = poll("1", "0");
        assertThat(first).contains("größe").doesNotContain("客户", "Placed").endsWith(next(2));
        String second = poll("9", "2");
        assertThat(second).contains("größe").doesNotContain("客户", "Placed").endsWith(next(5));
    }

    private String poll(String count, String version) throws IOException {
        return client.callWithText(
                "EREAD", "COUNT", count, "NAMES", "1", "größe", "STREAMS", "user-123", version);
    }

    @Test
    void streamPrefix_excludesOtherStreams() throws IOException {
        append("{user-123}客户-1", "A");
        append("{user-123}größe", "B");
        append("{user-123}客户-2", "C");

        assertThat(
                        client.callWithText(
                                "EPREAD",
                                "STREAMPREFIX",
                                "{user-123}客",
                                "PARTITIONS",
                                PARTITION,
                                "0"))
                .contains("客户-1", "客户-2")
                .doesNotContain("größe")
                .endsWith(next(3));
    }

    @Test
    void blockingPoll_returnsAtTheFirstMatch() throws IOException {
        append("user-123", "Placed");
        client.send("EREAD", "BLOCK", "20000", "NAMES", "1", "Paid", "STREAMS", "user-123", "$");
        try (RespClient other = server.connect()) {
            other.call("EAPPEND", "user-123", "Placed");
            other.call("EAPPEND", "user-123", "Paid");
        }

        assertThat(client.readFrame()).contains("Paid").doesNotContain("Placed").endsWith(next(3));
    }

    @Test
    void blockingPollTimeout_returnsResumePositions() throws IOException {
        append("user-123", "Placed");
        long start = System.nanoTime();
        String reply =
                client.callWithText(
                        "EREAD", "BLOCK", "100", "NAMES", "1", "Paid", "STREAMS", "user-123", "$");

        assertThat(reply).endsWith(next(1));
        assertThat(System.nanoTime() - start).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(90));
    }

    /** A stream that the user may not read appears empty, under the requested name. */
    @Test
    void hiddenStream_isRejected() throws IOException {
        append("user-123", "Placed");
        client.call("ACL", "SETUSER", "shop", "on", ">secret", "~shop-*", "+@all");
        client.call("AUTH", "shop", "secret");

        assertThat(client.callWithText("EREAD", "NAMES", "1", "Placed", "STREAMS", "user-123", "0"))
                .startsWith("-NOPERM");
    }

    @Test
    void pendingRecords_areOmittedUnlessThePrefixNamesThem() throws IOException {
        append("user-123", "Placed");
        client.call("XGROUP", "CREATE", "user-123", "mailer", "0");
        assertThat(client.call("EPREAD", "PARTITIONS", PARTITION, "1")).isEqualTo(lines("_"));
        append("user-123", "Paid");

        assertThat(client.callWithText("EPREAD", "COUNT", "1", "PARTITIONS", PARTITION, "1"))
                .startsWith(lines("%1|$2|21|*1"))
                .contains("Paid")
                .doesNotContain("$pending-");
        assertThat(client.call("EPREAD", "STREAMPREFIX", "$", "PARTITIONS", PARTITION, "0"))
                .doesNotContain("$pending-");
        assertThat(client.call("EPREAD", "STREAMPREFIX", "$pending-", "PARTITIONS", PARTITION, "1"))
                .contains("$pending-user-123");
    }

    private void append(String stream, String... names) throws IOException {
        for (String name : List.of(names)) {
            assertThat(client.callWithText("EAPPEND", stream, name)).doesNotStartWith("-");
        }
    }

    private static String next(int position) {
        return lines("+next|:" + position);
    }

    private static String lines(String parts) {
        return parts.replace("|", "\r\n") + "\r\n";
    }
}
