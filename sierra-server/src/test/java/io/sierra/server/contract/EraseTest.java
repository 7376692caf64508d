package io.sierra.server.contract;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@IntegrationTest
class EraseTest extends AbstractServerTest<RealServer> {
    private static final String ID = "0190a000-0000-7000-8000-000000000001";
    private static final String KEY = " PARTITION_KEY " + StreamId.of("客户-1").defaultPartitionKey();

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    @BeforeEach
    void fill() throws IOException {
        for (String name : new String[] {"Ann", "Änne", "安"}) {
            assertThat(client.callWithText("EAPPEND", "客户-1", "Named", name)).startsWith("*12");
        }
    }

    /** Encodes text as UTF-8, in a string with one character per byte. */
    private static String bytesOf(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    private RespReply call(String command) throws IOException {
        return RespReply.parse(client.call(bytesOf(command).split(" ")));
    }

    @Test
    void erasedEvents_haveNoContentInAnyReply() throws IOException {
        RespReply reply = call("EERASE 客户-1 0 1");

        assertThat(reply.get("events").number()).isEqualTo(2);
        assertThat(reply.get("last_version").number()).isEqualTo(1);
        for (String scan : new String[] {"ESCAN 客户-1 - +", "ESCAN 客户-1 - + PREVIEW 9"}) {
            RespReply erased = call(scan).events().getFirst();
            assertThat(erased.get("event_name").text()).isEqualTo("$erased");
            assertThat(erased.get("erased").text()).isEqualTo("Named");
            assertThat(erased.get("payload").text()).isEmpty();
            RespReply left = call(scan).events().getLast();
            assertThat(left.get("payload").text()).isEqualTo(bytesOf("安"));
            assertThat(left.map()).doesNotContainKey("erased");
        }
        RespReply node = call("EERASED 客户-1").elements().getFirst();
        assertThat(node.get("waiting").number()).isEqualTo(1);
    }

    @Test
    void retryWithSameId_doesNotEraseNewerEvents() throws IOException {
        RespReply first = call("EERASE 客户-1 - + EVENT_ID " + ID);
        client.callWithText("EAPPEND", "客户-1", "Named", "Bea");

        assertThat(call("EERASE 客户-1 - + EVENT_ID " + ID)).isEqualTo(first);
        assertThat(call("ESCAN 客户-1 3 3").events().getFirst().get("payload").text())
                .isEqualTo("Bea");
    }

    private void snapshot(String payload) throws IOException {
        assertThat(call("EAPPEND 客户-1~ Snapshot " + payload + KEY).isError()).isFalse();
    }

    private List<String> snapshots() throws IOException {
        return call("ESCAN 客户-1~ - +" + KEY).events().stream()
                .map(event -> event.get("payload").text())
                .toList();
    }

    private long progress(String stream, String field) throws IOException {
        return call("EERASED " + stream).elements().getFirst().get(field).number();
    }

    @ParameterizedTest
    @CsvSource({
        "- +, '', 2, 0",
        "1 +, '', 2, 0",
        "1 1, '', 2, 0",
        "7 +, state, 0, 1",
        "7 7 EVENT_ID " + ID + ", state, 0, 1"
    })
    void snapshots_areErasedWithAnyEvent(String range, String left, int waiting, int remain)
            throws IOException {
        snapshot("state");

        assertThat(call("EERASE 客户-1 " + range).isError()).isFalse();

        assertThat(snapshots()).containsExactly(left);
        assertThat(progress("客户-1", "waiting")).isEqualTo(waiting);
        assertThat(progress("客户-1", "snapshots_remain")).isEqualTo(remain);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void retryWithSameId_doesNotEraseNewerSnapshots(boolean hadSnapshot) throws IOException {
        if (hadSnapshot) {
            snapshot("old");
        }
        RespReply first = call("EERASE 客户-1 - + EVENT_ID " + ID);
        snapshot("new");

        assertThat(call("EERASE 客户-1 - + EVENT_ID " + ID)).isEqualTo(first);

        assertThat(snapshots()).endsWith("new").doesNotContain("old");
        assertThat(progress("客户-1", "waiting")).isEqualTo(hadSnapshot ? 2 : 1);
    }

    @Test
    void retryWithSameId_storesNoTombstoneForNewerTrimmedSnapshots() throws IOException {
        call("EERASE 客户-1 - + EVENT_ID " + ID);
        snapshot("new");
        call("ETRIM 客户-1~ KEEP 0" + KEY);

        call("EERASE 客户-1 - + EVENT_ID " + ID);

        assertThat(progress("客户-1~", "waiting")).as("only the trim").isOne();
    }

    /** A crash between the two tombstones must not leave the snapshots of erased events. */
    @Test
    void snapshots_areErasedBeforeTheirStream() throws IOException {
        snapshot("state");

        long partition = call("EERASE 客户-1 - +").get("partition_id").number();

        assertThat(call("EPSCAN " + partition + " - + NAMES 1 StreamErased").events())
                .extracting(tombstone -> tombstone.get("payload").text().contains("~"))
                .containsExactly(true, false);
    }

    @Test
    void forbiddenSnapshots_preventTheErasure() throws IOException {
        snapshot("old");
        call("ACL SETUSER clerk on nopass ~客户-1 +@erase");
        try (RespClient clerk = server.connect()) {
            clerk.call("AUTH", "clerk", "any");
            assertThat(clerk.callWithText("EERASE", "客户-1", "-", "+"))
                    .startsWith("-NOPERM")
                    .contains("客户-1~");
            assertThat(progress("客户-1", "waiting")).isZero();
            assertThat(clerk.callWithText("EERASED", "客户-1"))
                    .endsWith("snapshots_remain\r\n:1\r\n");
            assertThat(clerk.call("EERASED", "other")).startsWith("-NOPERM");

            call("EERASE 客户-1~ - +");

            assertThat(clerk.callWithText("EERASE", "客户-1", "-", "+")).startsWith("*14");
        }
    }

    @Test
    void rangeOfATrimmedStream_failsUntilItsSnapshotsAreErased() throws IOException {
        snapshot("state");
        call("ETRIM 客户-1 KEEP 2");

        assertThat(call("EERASE 客户-1 1 +").text())
                .contains("first erase the snapshots")
                .endsWith(KEY);
        assertThat(snapshots()).containsExactly("state");

        assertThat(call("EERASE 客户-1~ - +" + KEY).get("events").number()).isOne();
        assertThat(call("EERASE 客户-1 1 +").get("events").number()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({
        "客户-1 2 1, the range is reversed",
        "客户-1 2 1 EVENT_ID " + ID + ", the range is reversed",
        "客户-1 3 3, whose last version is 2",
        "nobody - 5, which has no events"
    })
    void mistypedRange_fails(String arguments, String reason) throws IOException {
        snapshot("state");

        assertThat(call("EERASE " + arguments).text()).startsWith("INVALIDARG").contains(reason);

        assertThat(snapshots()).containsExactly("state");
    }

    @Test
    void snapshotStreamUnderBothKeys_needsAKeyForARange() throws IOException {
        snapshot("keyed");
        call("EAPPEND 客户-1~ Snapshot keyless");

        assertThat(call("EERASE 客户-1~ 0 0").text()).contains(KEY);
        call("EERASE 客户-1~ - +");

        assertThat(progress("客户-1", "snapshots_remain")).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EAPPEND keyed Named Ann@",
                "EAPPEND keyed Named Ann@; EAPPEND keyed Named Bea",
                "EAPPEND keyed Named Ann@; ETRIM keyed KEEP 0@",
                "EAPPEND keyed Named Ann@; ETRIM keyed ALL@",
                "EAPPEND keyed~ Snapshot Ann@",
                "ELATER +1d keyed Due Ann@"
            })
    void dataUnderAnotherKey_failsAnErasureWithoutAKey_untilItIsErased(String commands)
            throws IOException {
        for (String command : commands.split("; ", -1)) {
            assertThat(call(command.replace("@", KEY)).isError()).as(command).isFalse();
        }

        assertThat(call("EERASE keyed - +").text()).startsWith("INVALIDARG").contains(KEY);

        assertThat(call("EERASE keyed - +" + KEY).isError()).isFalse();
        assertThat(call("EERASE keyed - +").isError()).isFalse();
    }

    @Test
    void wrongExplicitKey_fails_inAnyPartition() throws IOException {
        String sameHash = KEY.substring(0, KEY.length() - 4) + "0000";

        for (String wrong : List.of(sameHash, " PARTITION_KEY {other}")) {
            assertThat(call("EERASE 客户-1 - +" + wrong).text())
                    .startsWith("INVALIDARG")
                    .contains(KEY);
        }
    }

    @Test
    void snapshots_belongToTheStreamWithTheirPartitionKey() throws IOException {
        call("EAPPEND keyed Named" + KEY);
        call("EAPPEND keyed~ Snapshot old" + KEY);
        call("EAPPEND keyed~ Snapshot new" + KEY);
        call("EAPPEND keyed~ Other unrelated");
        call("EERASE keyed~ 1 1" + KEY);
        assertThat(progress("keyed", "snapshots_remain")).isOne();

        call("EERASE keyed - +" + KEY);

        assertThat(progress("keyed", "snapshots_remain")).isZero();
        assertThat(call("ESCAN keyed~ - +").toString()).contains("unrelated");
    }

    @Test
    void snapshotsUnderTheirOwnKey_areErased_butUnrelatedEventsStay() throws IOException {
        call("EAPPEND größe Named");
        call("EAPPEND größe~ Snapshot old");
        call("EAPPEND größe~ Other unrelated");
        call("EAPPEND größe~ Snapshot new");
        assertThat(progress("größe", "snapshots_remain")).isOne();

        call("EERASE größe - +");

        assertThat(call("ESCAN größe~ - +").events())
                .extracting(event -> event.get("payload").text())
                .containsExactly("", "unrelated", "");
        assertThat(progress("größe", "snapshots_remain")).isZero();
    }

    /** Without its latest checkpoint, a processor or group would reprocess every event. */
    @ParameterizedTest
    @CsvSource({"$processor-größe-1, ProcessorChanged", "$group-größe, GroupChanged"})
    void latestCheckpoint_cannotBeErased(String stream, String name) throws IOException {
        for (int i = 0; i < 3; i++) {
            server.appendUnchecked(stream, StreamId.of(stream).defaultPartitionKey(), name, "{}");
        }
        assertThat(call("EERASE " + stream + " - +").get("last_version").number()).isEqualTo(1);
        assertThat(client.callWithText("EERASE", stream, "2", "+"))
                .startsWith(
                        "-INVALIDARG event 2 of stream " + stream + " has its latest positions");
        assertThat(call("ESCAN " + stream + " - +").events())
                .extracting(event -> event.get("event_name").text())
                .containsExactly("$erased", "$erased", name);

        client.callWithText("EAPPEND", stream, "Other");
        assertThat(call("EERASE " + stream + " - +").get("last_version").number())
                .as("a stream of somebody else")
                .isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({
        "EERASE nobody - +, '*4 stream_id nobody events :0'",
        "EERASE 客户-1 7 +, '*4 stream_id 客户-1 events :0'",
        "EERASE $users - +, -INVALIDARG stream $users is a system stream and cannot be erased or"
                + " trimmed",
        "EERASE $erased - +, -INVALIDARG stream $erased is a system stream and cannot be erased or"
                + " trimmed",
        "EERASE 客户-1, -INVALIDARG unexpected end of input: expected first version (- or number)",
        "EAPPEND $erased StreamErased {} PARTITION_KEY 65726173-6564-8000-8000-000000000000,"
                + " -INVALIDARG partition key 65726173-6564-8000-8000-000000000000 is reserved for"
                + " tombstones: use EERASE"
    })
    void edgeCases_returnTheExpectedReply(String command, String reply) throws IOException {
        assertThat(
                        client.callWithText(command.split(" "))
                                .replaceAll("\\$\\d+\r\n", "")
                                .replace("\r\n", " ")
                                .strip())
                .isEqualTo(reply);
    }

    @Test
    void erase_requiresASeparatePermission() throws IOException {
        client.call("ACL", "SETUSER", "writer", "on", "nopass", "~*", "+@write", "+@read");
        try (RespClient writer = server.connect()) {
            writer.call("AUTH", "writer", "any");
            assertThat(writer.callWithText("EERASE", "客户-1", "-", "+")).startsWith("-NOPERM");
            client.call("ACL", "SETUSER", "writer", "+@erase");
            assertThat(writer.callWithText("EERASE", "客户-1", "-", "+")).startsWith("*14");
        }
    }
}
