package io.sierra.server.contract;

import static io.sierra.server.contract.ContainsSearchClient.STREAM;
import static io.sierra.server.contract.ContainsSearchClient.TAG;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class ContainsFilterTest {
    private static final String PARTITION = "21";

    private RealServer server;
    private RespClient client;
    private ContainsSearchClient searches;

    @BeforeEach
    void start() throws IOException {
        server = new RealServer();
        client = server.connect();
        client.call("HELLO", "3");
        searches = new ContainsSearchClient(client);
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private List<Long> find(String text, String... options) throws IOException {
        return searches.find(PARTITION, text, options);
    }

    @Test
    void contains_matchesEveryEventField_ignoringCase() throws IOException {
        String id = "0198c0de-1234-7abc-8def-00000000beef";
        searches.call("EAPPEND", STREAM, "GrößeGewählt");
        searches.call("EAPPEND", STREAM, "Named", "PAYLOAD", "{\"of\": \"客户 Иван\"}");
        searches.call("EAPPEND", STREAM, "Named", "METADATA", "Order-X", "PAYLOAD", "yz");
        searches.call("EAPPEND", STREAM, "Named", "EVENT_ID", id);

        assertThat(find("GRÖSSE")).containsExactly(0L);
        assertThat(find("客户 иВАН")).containsExactly(1L);
        assertThat(find("order-x")).containsExactly(2L);
        assertThat(find(id.toUpperCase(Locale.ROOT))).containsExactly(3L);
        assertThat(find("7abc-8def-0")).containsExactly(3L);
        assertThat(find("KÄUFE", "COUNT", "1")).containsExactly(0L, 1L, 2L, 3L);
        assertThat(find("käufe", "NAMES", "1", "Named")).containsExactly(1L, 2L, 3L);
        assertThat(find("xyz")).as("across two parts").isEmpty();
        assertThat(find("yzorder")).as("across two parts").isEmpty();
    }

    @Test
    @SystemTest
    void largeEvents_areSearchedCompletely_inSmallPages() throws IOException {
        String filler = "x".repeat(499_999);
        for (int i = 0; i < 30; i++) {
            searches.append(1, "Grown", filler);
        }
        searches.append(1, "Grown", "x".repeat(4_095) + "öl" + filler);
        searches.call("EAPPEND", STREAM, "Grown", "METADATA", filler + "öl");

        assertThat(find("ÖL")).containsExactly(30L, 31L);
        RespReply page = searches.call("EPSCAN", PARTITION, "-", "+", "CONTAINS", "öl");
        assertThat(page.events()).isEmpty();
        assertThat(page.get("next").number()).isEqualTo(21);
        assertThat(find("xxx")).as("pages that are full").hasSize(32).doesNotHaveDuplicates();
    }

    @Test
    @SystemTest
    void rareText_isFoundByPaging_andByASingleBlockingPoll() throws IOException {
        for (int i = 0; i < 11; i++) {
            searches.append(1_000, "Counted", "hay");
        }
        searches.append(1, "Counted", "needle");

        assertThat(find("needle")).containsExactly(11_000L);
        assertThat(
                        searches.call(
                                        "EREAD",
                                        "BLOCK",
                                        "0",
                                        "CONTAINS",
                                        "needle",
                                        "STREAMS",
                                        STREAM,
                                        "0")
                                .elements()
                                .getLast()
                                .events())
                .hasSize(1);
    }

    @Test
    void blockingPoll_returnsAtTheFirstMatch() throws IOException {
        client.send("EPREAD", "BLOCK", "0", "CONTAINS", "paid", "PARTITIONS", PARTITION, "0");
        try (RespClient other = server.connect()) {
            other.call("EAPPEND", TAG, "Placed");
            other.call("EAPPEND", TAG, "Paid");
        }

        assertThat(client.readFrame())
                .contains("Paid")
                .doesNotContain("Placed")
                .endsWith("+next\r\n:2\r\n");
    }

    @Test
    void erasedEvent_matchesOnlyItsRemainingFields() throws IOException {
        searches.call("EAPPEND", STREAM, "Named", "PAYLOAD", "Ann Miller", "METADATA", "by Ann");
        searches.call("EAPPEND", STREAM, "Named", "PAYLOAD", "Ann Jones");
        searches.call("EERASE", STREAM, "0", "0");

        assertThat(find("ann")).containsExactly(1L);
        assertThat(find("miller")).isEmpty();
        assertThat(find("named")).containsExactly(0L, 1L);
        assertThat(searches.scan("ESCAN", STREAM, "+", "$erased")).containsExactly(0L);
    }

    @Test
    void hiddenEvents_areNotFound() throws IOException {
        searches.call("EAPPEND", TAG + "-salary", "Paid", "PAYLOAD", "needle");
        searches.append(2, "Bought", "needle");
        searches.append(1, "Bought", "hay");
        searches.call("ACL", "SETUSER", "shop", "on", ">secret", "~" + STREAM, "+@all");
        searches.call("AUTH", "shop", "secret");

        assertThat(find("needle", "COUNT", "1")).containsExactly(1L, 2L);
        assertThat(find("salary")).isEmpty();
    }

    @Test
    void streamOrEventNamedContains_isNotParsedAsTheOption() throws IOException {
        String key = "11111111-1111-4111-8111-111111111111";
        searches.call("EAPPEND", "contains", "contains");

        assertThat(searches.call("ESCAN", "contains", "-", "+").events()).hasSize(1);
        assertThat(searches.call("ESCAN", "contains", "-", "+", "NAMES", "1", "contains").events())
                .hasSize(1);
        assertThat(
                        searches.call("EREAD", "STREAMS", "other", "contains", "0", "0")
                                .get("contains")
                                .elements())
                .hasSize(1);
        assertThat(searches.poll("EREAD", "contains", "contains")).hasSize(1);
        assertThat(searches.poll("EREAD", "contains", "STREAMS")).isEmpty();
        assertThat(
                        searches.call("EMAPPEND", key, "a", "A", "contains", "B", "CONTAINS", "C")
                                .events())
                .hasSize(3);
        searches.call("ESUB", "other", "contains", "CONTAINS", "FROM", "LATEST");
    }

    @Test
    void invalidSearchText_isRejected() throws IOException {
        assertThat(client.call("ESCAN", "a", "-", "+", "CONTAINS"))
                .contains(
                        "INVALIDARG unexpected end of input: expected text in UTF-8 after"
                                + " CONTAINS");
        assertThat(client.call("EPSCAN", "0", "-", "+", "CONTAINS", "ÿ"))
                .contains("expected text in UTF-8 after CONTAINS");
        assertThat(client.call("EREAD", "CONTAINS", "", "STREAMS", "a", "0"))
                .contains("text after CONTAINS must be 1 to 1024 bytes in length, but got 0");
        assertThat(
                        client.callWithText(
                                "EPREAD", "CONTAINS", "客".repeat(342), "PARTITIONS", "0", "0"))
                .contains("but got 1026");
        assertThat(client.call("ESCAN", "a", "-", "+", "CONTAINS", "a", "CONTAINS", "b"))
                .contains("CONTAINS already specified");
        assertThat(client.call("EREAD", "CONTAINS", "a", "CONTAINS", "b", "STREAMS", "a", "0"))
                .contains("CONTAINS already specified");
    }
}
