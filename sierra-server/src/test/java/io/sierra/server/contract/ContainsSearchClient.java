package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** Runs a CONTAINS search with ESCAN, EPSCAN, EREAD and EPREAD, paging each to the end. */
record ContainsSearchClient(RespClient client) {
    /** A hash tag that puts all test streams in one partition. */
    static final String TAG = "{user-123}";

    static final String STREAM = TAG + "-Käufe";

    RespReply call(String... words) throws IOException {
        RespReply reply =
                RespReply.parse(
                        client.call(
                                Stream.of(words)
                                        .map(ContainsSearchClient::asBytes)
                                        .toArray(String[]::new)));
        assertThat(reply.isError()).as(reply.text()).isFalse();
        return reply;
    }

    /** Encodes text as UTF-8 with one character per byte, as {@link RespClient} expects. */
    private static String asBytes(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    /** Appends {@code count} events to {@link #STREAM}, and returns its partition. */
    String append(int count, String name, String payload) throws IOException {
        call("MULTI");
        String append = RespClient.request("EAPPEND", asBytes(STREAM), name, asBytes(payload));
        client.sendRaw(append.repeat(count));
        for (int i = 0; i < count; i++) {
            assertThat(client.readFrame()).startsWith("+QUEUED");
        }
        return Long.toString(call("EXEC").elements().getLast().get("partition_id").number());
    }

    /** Checks that all four commands agree, and returns the sequences of the matches. */
    List<Long> find(String partition, String text, String... options) throws IOException {
        List<Long> found = scan("EPSCAN", partition, "+", text, options);
        assertThat(scan("ESCAN", STREAM, "+", text, options)).isEqualTo(found);
        assertThat(scan("EPSCAN", partition, "-", text, options)).isEqualTo(found.reversed());
        assertThat(scan("ESCAN", STREAM, "-", text, options)).isEqualTo(found.reversed());
        assertThat(poll("EREAD", STREAM, text, options)).isEqualTo(found);
        assertThat(poll("EPREAD", partition, text, options)).isEqualTo(found);
        return found;
    }

    List<Long> scan(String command, String name, String end, String text, String... options)
            throws IOException {
        List<Long> found = new ArrayList<>();
        String start = end.equals("+") ? "-" : "+";
        while (true) {
            RespReply page = call(joined(options, command, name, start, end, "CONTAINS", text));
            page.events().forEach(event -> found.add(event.get("partition_sequence").number()));
            if (page.get("next").isNull()) {
                return found;
            }
            start = Long.toString(page.get("next").number());
        }
    }

    List<Long> poll(String command, String name, String text, String... options)
            throws IOException {
        List<Long> found = new ArrayList<>();
        long before = -1;
        long next = 0;
        while (next != before) {
            before = next;
            List<String> words =
                    new ArrayList<>(List.of(joined(options, command, "CONTAINS", text)));
            Collections.addAll(
                    words,
                    command.equals("EREAD") ? "STREAMS" : "PARTITIONS",
                    name,
                    Long.toString(next));
            RespReply page = call(words.toArray(String[]::new)).elements().getLast();
            page.events().forEach(event -> found.add(event.get("partition_sequence").number()));
            next = page.get("next").number();
        }
        return found;
    }

    private static String[] joined(String[] options, String... words) {
        return Stream.concat(Stream.of(words), Stream.of(options)).toArray(String[]::new);
    }
}
