package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the option FIELDS of the commands that read events. */
@IntegrationTest
class FieldsOptionTest extends AbstractServerTest<RealServer> {
    private static final List<String> ALL =
            List.of(
                    "payload",
                    "erased",
                    "event_id",
                    "timestamp",
                    "metadata",
                    "stream_id",
                    "event_name",
                    "partition_id",
                    "partition_key",
                    "stream_version",
                    "transaction_id",
                    "partition_sequence");

    @Override
    protected RealServer newServer() throws IOException {
        return RealServer.withLongSegments();
    }

    private RespReply call(String command) throws IOException {
        return RespReply.parse(client.call(command.split(" ")));
    }

    /** Returns the events of a scan, a feed, or a poll of one stream or partition. */
    private List<RespReply> events(String command) throws IOException {
        RespReply reply = call(command);
        if (!command.matches("EP?READ .*")) {
            return reply.events();
        }
        RespReply pair = reply.type() == '%' ? reply : reply.elements().getFirst();
        return pair.elements().getLast().elements();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void everyRead_returnsTheValuesOfTheMap_inTheRequestedOrder(int protocol) throws IOException {
        call("HELLO " + protocol);
        long partition = call("EAPPEND FIELDS Empty").get("partition_id").number();
        call("EAPPEND FIELDS Secret p METADATA m");
        for (int length : new int[] {1, 2048, 2049, 100_000}) {
            String name = "n".repeat(255);
            call(
                    "EAPPEND FIELDS %s %s METADATA %s"
                            .formatted(name, "p".repeat(length), "m".repeat(length)));
        }
        call("EERASE FIELDS 1 1");
        RespReply nothing = call("ESVER missing");
        List<List<RespReply>> expected = new ArrayList<>();
        for (RespReply event : events("ESCAN FIELDS - +")) {
            Map<String, RespReply> map = event.map();
            if (map.containsKey("erased")) {
                map.keySet().removeAll(List.of("payload", "metadata"));
            }
            expected.add(ALL.stream().map(field -> map.getOrDefault(field, nothing)).toList());
        }
        assertThat(expected).hasSize(6);
        assertThat(expected.get(1).get(1).string()).isEqualTo("Secret");

        String fields = "FIELDS 12 " + String.join(" ", ALL);
        for (String command :
                List.of(
                        "ESCAN FIELDS - + " + fields,
                        "EPSCAN " + partition + " - + " + fields + " COUNT 6",
                        "EREAD " + fields + " STREAMS FIELDS 0",
                        "EPREAD " + fields + " COUNT 6 PARTITIONS " + partition + " 0",
                        "EFEED " + fields + " STREAMPREFIX FIELDS",
                        "EFEED GROUP g c STREAMPREFIX FIELDS " + fields + " BLOCK 10000")) {
            assertThat(events(command))
                    .as(command)
                    .extracting(RespReply::elements)
                    .isEqualTo(expected);
        }
    }

    @Test
    void filteredScan_returnsArraysAndNext() throws IOException {
        call("HELLO 3");
        call("EAPPEND s FIELDS a");
        call("EAPPEND s Other b");

        assertThat(
                        client.call(
                                "ESCAN s + - NAMES 1 FIELDS fields 2 PAYLOAD stream_version"
                                        .split(" ")))
                .isEqualTo(
                        """
                        %3\r
                        +has_more\r
                        #f\r
                        +events\r
                        *1\r
                        *2\r
                        $1\r
                        a\r
                        :0\r
                        +next\r
                        _\r
                        """);
    }

    @Test
    void pageLimit_countsOnlySelectedValues() throws IOException {
        for (int i = 0; i < 3; i++) {
            call("EAPPEND s E " + "p".repeat(600_000));
        }

        assertThat(events("ESCAN s - + FIELDS 1 payload"))
                .hasSize(events("ESCAN s - +").size())
                .hasSizeLessThan(3);
        assertThat(events("ESCAN s - + FIELDS 1 metadata")).hasSize(3);
    }

    @Test
    void invalidSelection_isRejected() throws IOException {
        assertRejected("ESCAN s - + FIELDS", "expected number of fields after FIELDS");
        assertRejected("ESCAN s - + FIELDS payload", "expected number of fields after FIELDS");
        assertRejected("ESCAN s - + FIELDS 0", "number of fields must be 1 to 12, but got 0");
        assertRejected("EPSCAN 0 - + FIELDS 13", "number of fields must be 1 to 12, but got 13");
        assertRejected("EFEED FIELDS 1 name", "partition_sequence, stream_version, timestamp");
        assertRejected("EREAD FIELDS 2 payload STREAMS s 0", "expected field 2 of 2 after FIELDS");
        assertRejected("EFEED FIELDS 2 payload PAYLOAD", "field payload already specified");
        assertRejected("EFEED FIELDS 1 payload FIELDS 1 erased", "FIELDS already specified");
        assertRejected("ESCAN s - + FIELDS 1 payload PREVIEW 1", "cannot be combined with PREVIEW");
        assertRejected("EFEED FORMAT JSON FIELDS 1 payload", "cannot be combined with FORMAT JSON");
    }

    private void assertRejected(String command, String problem) throws IOException {
        assertThat(call(command).text()).as(command).startsWith("INVALIDARG ").contains(problem);
    }
}
