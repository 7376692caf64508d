package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests ECHECK, which makes a transaction conditional on a stream that it does not write. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class ConditionalTransactionTest extends AbstractServerTest<RealServer> {
    private static final String ID = "0198c5f1-0000-7000-8000-000000000001";

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    /** Brings a customer stream to version 1. All streams here share the tag {@code {shop}}. */
    @BeforeEach
    void registerCustomer() throws IOException {
        call("EAPPEND {shop}客户 Registered");
        call("EAPPEND {shop}客户 Moved");
    }

    @ParameterizedTest
    @CsvSource({
        "{shop}客户, 1, true",
        "{shop}客户, 0, false",
        "{shop}客户, 2, false",
        "{shop}客户, exists, true",
        "{shop}客户, EMPTY, false",
        "{shop}größe, empty, true",
        "{shop}größe, exists, false",
        "{shop}größe, 0, false"
    })
    void versionCheck_commitsOrAbortsTheWholeTransaction(
            String stream, String expected, boolean isMet) throws IOException {
        call("MULTI");
        assertThat(call("ECHECK " + stream + " " + expected)).isEqualTo("+QUEUED\r\n");
        call("EAPPEND {shop}order Placed");
        String reply = call("EXEC");

        if (isMet) {
            assertThat(reply).startsWith("*2\r\n+OK\r\n").contains("stream_version");
        } else {
            assertThat(reply).startsWith("-EXECABORT WRONGVER ").contains(stream);
        }
        assertThat(call("ESVER {shop}order")).isEqualTo(isMet ? ":0\r\n" : "$-1\r\n");
    }

    /** Like an expected version, a check sees the events that precede it in the transaction. */
    @Test
    void check_seesEarlierEventsOfItsTransaction() throws IOException {
        call("MULTI");
        call("ECHECK {shop}order empty");
        call("EAPPEND {shop}order Placed");
        call("ECHECK {shop}order 0");
        call("EAPPEND {shop}order Paid");
        call("ECHECK {shop}order 1");
        assertThat(call("EXEC")).startsWith("*5\r\n+OK\r\n");

        call("MULTI");
        call("EAPPEND {shop}order Sent");
        call("ECHECK {shop}order 1");
        assertThat(call("EXEC"))
                .startsWith("-EXECABORT WRONGVER current stream version is 2 but expected 1");
        assertThat(call("ESVER {shop}order")).isEqualTo(":1\r\n");
    }

    @Test
    void retriedTransaction_isNotCheckedAgain() throws IOException {
        String[] transaction = {
            "MULTI", "ECHECK {shop}客户 1", "EAPPEND {shop}order Placed EVENT_ID " + ID, "EXEC"
        };
        String first = "";
        for (String command : transaction) {
            first = call(command);
        }
        call("EAPPEND {shop}客户 Left");
        String second = "";
        for (String command : transaction) {
            second = call(command);
        }

        assertThat(second).isEqualTo(first).startsWith("*2\r\n+OK\r\n");
        assertThat(call("ESVER {shop}order")).isEqualTo(":0\r\n");
    }

    @Test
    void checkWithDifferentPartitionKey_isRejected() throws IOException {
        call("MULTI");
        call("ECHECK customer exists");

        assertThat(call("EAPPEND {shop}order Placed"))
                .startsWith("-INVALIDARG ")
                .contains("same partition key", "stream customer has", "stream {shop}order has");
        assertThat(call("EXEC")).startsWith("-EXECABORT ");
    }

    @Test
    void checkWithoutMultiOrEvents_isRejected() throws IOException {
        assertThat(call("ECHECK {shop}order empty")).isEqualTo("-ERR ECHECK without MULTI\r\n");
        call("MULTI");
        call("ECHECK {shop}order empty");
        assertThat(call("EXEC"))
                .startsWith(
                        "-EXECABORT INVALIDARG a transaction with ECHECK must append at least one"
                                + " event");
        assertThat(call("PING")).isEqualTo("+PONG\r\n");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ECHECK a any | expected version, exists or empty",
                "ECHECK a -1 | expected version, exists or empty",
                "ECHECK a 1 2 | expected end of input",
                "ECHECK a 1 PARTITION_KEY x | invalid partition key"
            })
    void malformedCheck_isRejected(String command, String problem) throws IOException {
        call("MULTI");
        assertThat(call(command)).startsWith("-INVALIDARG ").contains(problem);
    }

    /** ECHECK must not reveal whether a hidden stream exists. */
    @Test
    void checkOfHiddenStream_returnsNoPerm() throws IOException {
        call("ACL SETUSER shop on >secret ~{shop}order* +@all");
        call("AUTH shop secret");
        for (String stream : new String[] {"{shop}客户", "{shop}none"}) {
            call("MULTI");
            assertThat(call("ECHECK " + stream + " exists")).startsWith("-NOPERM ");
            call("DISCARD");
        }
    }

    private String call(String command) throws IOException {
        return client.callWithText(command.split(" "));
    }
}
