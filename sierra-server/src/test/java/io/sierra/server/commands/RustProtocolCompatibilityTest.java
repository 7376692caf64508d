package io.sierra.server.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ProtocolException;
import io.sierra.server.resp.RequestDecoder;
import io.sierra.server.resp.RespLimits;
import io.sierra.server.spec.CommandSpec;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.text.Utf8;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares the decoder and parser with the Rust server, SierraDB 0.3.1, on 354 recorded inputs and
 * two derived from its grammar. {@link KnownRustDifferences} lists the intended differences.
 */
class RustProtocolCompatibilityTest {
    private static final String NOT_PARSED_HERE = "not parsed here";

    private final CommandTable table = CommandTable.load();

    @ParameterizedTest(name = "{0}")
    @MethodSource("io.sierra.server.commands.ProtocolTestVector#ofArguments")
    void parser_matchesTheRecordedResult(ProtocolTestVector vector) throws ProtocolException {
        String ours = parseOutcome(vector);
        if (!ours.equals(NOT_PARSED_HERE)) {
            assertThat(ours)
                    .as(KnownRustDifferences.reason(vector))
                    .isEqualTo(KnownRustDifferences.expected(vector));
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("io.sierra.server.commands.ProtocolTestVector#ofBytes")
    void decoder_matchesTheRecordedResult(ProtocolTestVector vector) {
        assertThat(decodeAll(vector))
                .as(KnownRustDifferences.reason(vector))
                .isEqualTo(KnownRustDifferences.expected(vector));
    }

    @Test
    void onlyTheListedCommandsAreSkipped() {
        Map<String, Long> names =
                ProtocolTestVector.ofArguments()
                        .filter(vector -> parseOutcome(vector).equals(NOT_PARSED_HERE))
                        .map(vector -> decode(vector.bytes()).upperCaseName())
                        .collect(
                                Collectors.groupingBy(
                                        name -> name, TreeMap::new, Collectors.counting()));

        assertThat(names).isEqualTo(KnownRustDifferences.NOT_PARSED_HERE);
    }

    @Test
    void everyListedDifference_refersToAnExistingVector() {
        Set<String> names =
                ProtocolTestVector.ofArguments()
                        .map(ProtocolTestVector::name)
                        .collect(Collectors.toSet());
        ProtocolTestVector.ofBytes().map(ProtocolTestVector::name).forEach(names::add);

        assertThat(names).containsAll(KnownRustDifferences.names());
    }

    private String parseOutcome(ProtocolTestVector vector) {
        Arguments request = decode(vector.bytes());
        String rejection = request.rejection();
        if (rejection != null) {
            return rejection;
        }
        CommandSpec command = table.find(request.text(0));
        if (command == null || command.implementation().startsWith("server.")) {
            return NOT_PARSED_HERE;
        }
        try {
            var _ = Requests.parse(request);
            return "parses";
        } catch (CommandRejectedException e) {
            return withoutOffendingWord(e.errorReply(), request);
        }
    }

    /** Removes the suffix that quotes the invalid argument, which the Rust server does not send. */
    private static String withoutOffendingWord(String error, Arguments request) {
        if (!error.matches("(?s)INVALIDARG (unexpected|invalid) .*")) {
            return error;
        }
        for (int i = 1; i < request.count(); i++) {
            if (request.kind(i).isText() || request.kind(i).isNumeric()) {
                String suffix =
                        Utf8.isValid(request.bytes(i))
                                ? ", but got '" + request.text(i) + "'"
                                : ", but got bytes that are not valid UTF-8";
                if (error.endsWith(suffix)) {
                    return error.substring(0, error.length() - suffix.length());
                }
            }
        }
        return error;
    }

    private static Arguments decode(ByteBuf bytes) {
        try {
            Arguments request = new RequestDecoder(RespLimits.DEFAULT).decode(bytes);
            assertThat(bytes.isReadable()).isFalse();
            return Objects.requireNonNull(request);
        } catch (ProtocolException e) {
            throw new AssertionError(e);
        }
    }

    /** Decodes a vector and describes the outcome in the notation of the vector file. */
    private static String decodeAll(ProtocolTestVector vector) {
        RequestDecoder decoder = new RequestDecoder(RespLimits.DEFAULT);
        ByteBuf bytes = vector.bytes();
        List<String> outcomes = new ArrayList<>();
        try {
            Arguments request = decoder.decode(bytes);
            while (request != null) {
                outcomes.add(describe(request));
                request = decoder.decode(bytes);
            }
            if (outcomes.isEmpty()) {
                boolean isIncomplete = bytes.isReadable() || decoder.hasPartialRequest();
                outcomes.add(isIncomplete ? "waits for more bytes" : "nothing");
            }
        } catch (ProtocolException e) {
            String reply = e.errorReply();
            outcomes.add(
                    reply == null
                            ? "connection closed without a reply"
                            : "-" + reply + ", connection closed");
        }
        return String.join("\n", outcomes);
    }

    private static String describe(Arguments request) {
        if (request.rejection() != null) {
            return "-" + request.rejection();
        }
        return request.isKeyword(0, "PING") && request.count() == 1
                ? "OK Ping"
                : "request " + request.text(0) + ", " + request.count() + " words";
    }
}
