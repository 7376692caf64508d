package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the option CONSISTENT of ESCAN on a single node. */
@IntegrationTest
class ConsistentScanTest extends AbstractServerTest<RealServer> {
    private static final String KEY = StreamId.of("cart").defaultPartitionKey().toString();
    private static final String INTACT =
            " begins :0 first_version :0 last_version :2 partition_key " + KEY;
    private static final String MISSING =
            "*12 has_more :0 events *0 begins :0 first_version $-1 last_version $-1 partition_key "
                    + KEY;

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    @BeforeEach
    void fill() throws IOException {
        run("EMAPPEND {cart} cart A cart B cart C");
    }

    @Test
    void everyPage_hasThePlainFields_andThenTheVersionsOfTheWholeStream() throws IOException {
        for (String range :
                List.of(
                        "- +",
                        "- + COUNT 1",
                        "1 1",
                        "9 +",
                        "+ - COUNT 1",
                        "- + COUNT 0",
                        "- + PREVIEW 1")) {
            String plainFields = line("ESCAN cart " + range).substring("*4".length());

            assertThat(line("ESCAN cart " + range + " consistent"))
                    .isEqualToNormalizingWhitespace("*12" + plainFields + INTACT);
        }
        assertThat(line("ESCAN cart - + CONSISTENT NAMES 1 B FIELDS 1 event_name"))
                .isEqualTo("*14 has_more :0 events *1 *1 B next $-1" + INTACT);
    }

    @Test
    void versions_followTrimsAndDeletions() throws IOException {
        assertVersionsAfter("PING", "begins :0 first_version :0 last_version :2");
        assertVersionsAfter("ETRIM cart KEEP 1", "begins :0 first_version :2 last_version :2");
        assertVersionsAfter("ETRIM cart KEEP 0", "begins :0 first_version $-1 last_version :2");
        assertVersionsAfter("ETRIM cart ALL", "begins :3 first_version $-1 last_version :2");
        assertVersionsAfter("EAPPEND cart D", "begins :3 first_version :3 last_version :3");
    }

    @Test
    void missingStream_hasOnlyAKey_unlessItIsForbidden() throws IOException {
        assertThat(line("ESCAN other-{cart} - + CONSISTENT")).isEqualTo(MISSING);
        assertThat(line("ESCAN other - + CONSISTENT PARTITION_KEY " + KEY)).isEqualTo(MISSING);

        run("ACL SETUSER ada on nopass ~other +escan");
        run("AUTH ada any");

        assertThat(line("ESCAN cart - + CONSISTENT")).startsWith("-NOPERM");
    }

    @Test
    void insideMulti_seesTheStateBeforeTheTransaction() throws IOException {
        run("MULTI");
        run("EAPPEND cart D");
        run("ESCAN cart 2 + FIELDS 1 event_name CONSISTENT");

        assertThat(line("EXEC")).endsWith("events *1 *1 C" + INTACT);
    }

    @Test
    void resp3AndJson_haveTheSameFields() throws IOException {
        run("ETRIM cart ALL");
        run("HELLO 3");

        assertThat(line("ESCAN cart - + CONSISTENT"))
                .isEqualTo(
                        "%6 +has_more #f +events *0 +begins :3 +first_version _ +last_version :2"
                                + " +partition_key +"
                                + KEY);
        assertThat(line("ESCAN cart - + CONSISTENT FORMAT JSON"))
                .isEqualTo(
                        "{\"events\":[],\"has_more\":false,\"begins\":3,\"first_version\":null,"
                                + "\"last_version\":2,\"partition_key\":\""
                                + KEY
                                + "\"}");
    }

    @Test
    void misusedOption_isRejected() throws IOException {
        assertThat(line("ESCAN cart - + CONSISTENT CONSISTENT")).startsWith("-INVALIDARG");
        assertThat(line("ESCAN cart - + CONSISTENT 1")).startsWith("-INVALIDARG");
        assertThat(line("ESCAN cart - + CONSISTANT")).endsWith("did you mean CONSISTENT?");
        assertThat(line("EPSCAN 0 - + CONSISTENT")).startsWith("-INVALIDARG");
    }

    /** Reads repeatedly, so that the read cache also answers. */
    private void assertVersionsAfter(String command, String versions) throws IOException {
        run(command);
        for (int i = 0; i < 3; i++) {
            assertThat(line("ESCAN cart - + CONSISTENT")).as(command).contains(versions);
        }
    }

    private void run(String command) throws IOException {
        assertThat(line(command)).doesNotStartWith("-");
    }

    /** Returns the reply on one line, without the length prefixes of strings. */
    private String line(String command) throws IOException {
        return client.callWithText(command.split(" "))
                .replaceAll("\\$\\d+\r\n", "")
                .replace("\r\n", " ")
                .strip();
    }
}
