package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@IntegrationTest
class StreamListTest extends AbstractServerTest<RealServer> {
    private static final String KEY = "550e8400-e29b-41d4-a716-446655440000";
    private static final String OTHER_KEY = "00000000-0000-4000-8000-000000000000";

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    @BeforeEach
    void fill() throws IOException {
        for (String stream : List.of("order-2", "order-1", "user-1", "order-10", "Zoo", "a")) {
            append(stream);
        }
        append("order-1", "TIMESTAMP", "1700000000123");
        append("twice", "PARTITION_KEY", KEY);
        append("twice", "PARTITION_KEY", OTHER_KEY);
    }

    private void append(String stream, String... options) throws IOException {
        String[] command =
                Stream.concat(Stream.of("EAPPEND", stream, "E"), Arrays.stream(options))
                        .toArray(String[]::new);
        assertThat(client.call(command)).startsWith("*12\r\n");
    }

    private static List<String> names(RespReply page) {
        return page.get("streams").elements().stream()
                .map(stream -> stream.get("stream_id").string())
                .toList();
    }

    private RespReply list(RespClient by, String... options) throws IOException {
        return RespReply.parse(
                by.call(
                        Stream.concat(Stream.of("ESTREAMS"), Arrays.stream(options))
                                .toArray(String[]::new)));
    }

    private RespClient connectInResp3() throws IOException {
        RespClient connected = server.connect();
        connected.call("HELLO", "3");
        return connected;
    }

    @Test
    void streams_areListedInByteOrder() throws IOException {
        try (RespClient resp3 = connectInResp3()) {
            RespReply page = list(resp3);

            assertThat(page.get("has_more").bool()).isFalse();
            assertThat(names(page))
                    .containsExactly(
                            "Zoo",
                            "a",
                            "order-1",
                            "order-10",
                            "order-2",
                            "twice",
                            "twice",
                            "user-1");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "PREFIX order-1, 'order-1,order-10', false",
        "PREFIX order- AFTER order-1 COUNT 1, 'order-10', true",
        "AFTER order-2 COUNT 1, 'twice,twice', true",
        "AFTER order-3 COUNT 3, 'twice,twice,user-1', false",
        "PREFIX nosuch, '', false",
        "PREFIX order- AFTER user-1, '', false",
        "COUNT 8, 'Zoo,a,order-1,order-10,order-2,twice,twice,user-1', false"
    })
    void options_selectASubsetOfStreams(String options, String expected, boolean hasMore)
            throws IOException {
        try (RespClient resp3 = connectInResp3()) {
            RespReply page = list(resp3, options.split(" "));

            assertThat(String.join(",", names(page))).isEqualTo(expected);
            assertThat(page.get("has_more").bool()).isEqualTo(hasMore);
        }
    }

    @Test
    void reply_containsTheRequestedFields() throws IOException {
        assertThat(
                        client.call(
                                "ESTREAMS",
                                "PREFIX",
                                "order-1",
                                "COUNT",
                                "1",
                                "WITH",
                                "VERSION",
                                "TIME"))
                .startsWith("*4\r\n$8\r\nhas_more\r\n:1\r\n$7\r\nstreams\r\n*1\r\n*10\r\n")
                .contains("$14\r\nstream_version\r\n:1\r\n$9\r\ntimestamp\r\n:1700000000123\r\n");
        assertThat(client.call("ESTREAMS", "COUNT", "1"))
                .contains("*6\r\n$9\r\nstream_id\r\n")
                .doesNotContain("stream_version");
    }

    @ParameterizedTest
    @CsvSource({
        "COUNT 0, number 0 must not be less than 1",
        "COUNT many, expected number",
        "WITH, expected VERSION or TIME after WITH",
        "PREFIX, expected text after PREFIX",
        "orders, 'expected PREFIX, AFTER, COUNT, WITH or end of input'"
    })
    void invalidArguments_returnASpecificError(String options, String problem) throws IOException {
        String[] command = ("ESTREAMS " + options).split(" ");
        assertThat(client.call(command)).startsWith("-INVALIDARG ").contains(problem);
    }

    @Test
    void hiddenStreams_areNotListed() throws IOException {
        client.call("ACL", "SETUSER", "alice", "on", "nopass", "~order-*", "%R~*ce", "+@all");
        client.call("ACL", "SETUSER", "bob", "on", "nopass", "~order-1*", "~user*", "+@all");
        client.call("ACL", "SETUSER", "eve", "on", "nopass", "%W~*", "+@all");
        try (RespClient user = server.connect()) {
            assertThat(user.call("HELLO", "3", "AUTH", "alice", "")).startsWith("%12");
            assertThat(names(list(user)))
                    .containsExactly("order-1", "order-10", "order-2", "twice", "twice");
            assertThat(names(list(user, "PREFIX", "user"))).isEmpty();

            assertThat(user.call("HELLO", "3", "AUTH", "bob", "")).startsWith("%12");
            List<String> seen = new ArrayList<>();
            RespReply page = list(user, "COUNT", "1");
            while (page.get("has_more").bool()) {
                seen.addAll(names(page));
                page = list(user, "COUNT", "1", "AFTER", seen.getLast());
            }
            seen.addAll(names(page));
            assertThat(seen).containsExactly("order-1", "order-10", "user-1");

            assertThat(user.call("HELLO", "3", "AUTH", "eve", "")).startsWith("%12");
            assertThat(list(user).get("has_more").bool()).isFalse();
            assertThat(names(list(user))).isEmpty();
        }
    }

    @Test
    void listingInATransaction_isRejected() throws IOException {
        client.call("MULTI");
        assertThat(client.call("ESTREAMS")).startsWith("-ERR Command not allowed inside");
    }
}
