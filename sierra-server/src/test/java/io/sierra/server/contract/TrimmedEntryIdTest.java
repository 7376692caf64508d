package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An entry id means the same position before and after a trim, in every command. */
@IntegrationTest
class TrimmedEntryIdTest extends AbstractServerTest<RealServer> {
    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    /** Adds the entries 1000-0, 5000-1, 3000-2, 4000-3 and 6000-4, with timestamps out of order. */
    @BeforeEach
    void fill() throws IOException {
        for (int second : new int[] {1, 5, 3, 4, 6}) {
            call("EAPPEND device Measured TIMESTAMP " + 1000 * second);
        }
    }

    private String call(String command) throws IOException {
        return client.callWithText(command.split(" "));
    }

    /** The versions of the entry ids in a reply. */
    private String versions(String command) throws IOException {
        return Pattern.compile("\n\\d+-(\\d+)\r")
                .matcher(call(command))
                .results()
                .map(id -> id.group(1))
                .collect(Collectors.joining());
    }

    @ParameterizedTest
    @CsvSource({
        "XREAD STREAMS device 5000-1, 234",
        "XREAD STREAMS device 5000-2, 234",
        "XREAD STREAMS device 5001-0, 4",
        "XRANGE device (5000-1 +, 234",
        "XRANGE device 5000-2 +, 234",
        "XRANGE device 5001-0 +, 4",
        "XRANGE device 5001-1 9000-0, 4",
        "XRANGE device 0-3 0-4, 34",
        "XRANGE device 3000-2 (6000-4, 23",
        "XREVRANGE device + (5000-1, 432",
        "XREVRANGE device 5500-99 3000-2, 32"
    })
    void read_returnsTheSameEntries_afterATrim(String read, String expected) throws IOException {
        assertThat(versions(read)).isEqualTo(expected);
        assertThat(call("XTRIM device MINID 5000-2")).isEqualTo(":2\r\n");
        assertThat(versions(read)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"5000-2", "5000-1", "5001", "4000-4"})
    void repeatedTrim_removesNothing(String minId) throws IOException {
        assertThat(call("XTRIM device MINID " + minId)).isNotEqualTo(":0\r\n");
        assertThat(call("XTRIM device MINID " + minId)).isEqualTo(":0\r\n");
    }

    @Test
    void consumerGroup_startsAfterATrimmedId() throws IOException {
        call("XTRIM device MAXLEN 3");
        call("XGROUP CREATE device g 5000-1");
        assertThat(versions("XREADGROUP GROUP g c STREAMS device >")).isEqualTo("234");
    }

    @Test
    void emptiedStream_reportsItsLastId() throws IOException {
        call("XTRIM device MAXLEN 0");
        assertThat(call("XINFO STREAM device")).contains("last-generated-id\r\n$6\r\n6000-4\r\n");
        call("XGROUP CREATE device g $");
        assertThat(call("XINFO GROUPS device")).contains("last-delivered-id\r\n$6\r\n6000-4\r\n");
    }

    @Test
    @ScaledTest
    void nonEmptyStream_neverAppearsEmptyDuringTrims() throws Exception {
        try (RespClient writer = server.connect()) {
            FutureTask<Void> trimming =
                    new FutureTask<>(() -> {
                        for (int i = 0; i < TestScale.choose(50, 200); i++) {
                            writer.call("EAPPEND", "device", "Measured");
                            writer.call("ETRIM", "device", "KEEP", "1");
                        }
                        return null;
                    });
            Thread.ofPlatform().start(trimming);
            while (!trimming.isDone()) {
                client.sendRaw(
                        (RespClient.request("XLEN", "device")
                                        + RespClient.request("EXISTS", "device")
                                        + RespClient.request("XRANGE", "device", "-", "+")
                                        + RespClient.request("ESTREAMS", "PREFIX", "device"))
                                .repeat(10));
                for (int i = 0; i < 10; i++) {
                    assertThat(client.readFrame()).matches(":[1-6]\r\n");
                    assertThat(client.readFrame()).isEqualTo(":1\r\n");
                    assertThat(client.readFrame()).contains("Measured");
                    assertThat(client.readFrame()).contains("device");
                }
            }
            trimming.get();
        }
    }
}
