package io.sierra.server.commands;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.config.DefaultRespVersion;
import io.sierra.server.spec.ArgumentSpec;
import io.sierra.server.spec.CommandSpec;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Sends every form of every command in {@code commands.json} with one long argument. */
@SystemTest
final class LongArgumentErrorTest {
    /** Well below the limit of {@code RespWriter}, which would hide an unshortened argument. */
    private static final int MAX_ERROR_BYTES = 1024;

    private static final String PLACEHOLDER = "<long>";
    private static final String UUID = "550e8400-e29b-41d4-a716-446655440000";
    private static final String TEXT = "\r\n" + "客".repeat(6000);
    private static final String NUMBER = "0".repeat(16_000) + "9".repeat(18);

    @Test
    void errorsOfAllCommands_quoteOnlyAShortPrefix() throws IOException {
        Set<List<String>> requests = new LinkedHashSet<>();
        for (CommandSpec command : CommandTable.load().all()) {
            for (CommandSpec spec : command.selfAndSubcommands()) {
                for (List<String> arguments : forms(spec.arguments())) {
                    addVariants(concat(List.of(spec.name().split("\\|", -1)), arguments), requests);
                }
            }
        }
        List<String> faults = new ArrayList<>();
        try (RealServer server = newServer()) {
            for (List<String> request : requests) {
                check(server, request, TEXT, faults);
                check(server, request, NUMBER, faults);
            }
        }
        assertThat(faults).isEmpty();
    }

    @Test
    void errorsAboutPartOfAnArgument_quoteOnlyAShortPrefix() throws IOException {
        List<String> faults = new ArrayList<>();
        try (RealServer server = newServer()) {
            for (String request :
                    List.of(
                            "ERETAIN *<long> FOREVER",
                            "ACL SETUSER ann +<long>",
                            "ESUB 1 FROM MAP <long>=1",
                            "SUBSCRIBE sierra:stream:<long>",
                            "SUBSCRIBE sierra:all?from=x<long>",
                            "SUBSCRIBE sierra:all?window=x<long>",
                            "SUBSCRIBE sierra:stream:1?pk=<long>")) {
                check(server, List.of(request.split(" ", -1)), TEXT, faults);
            }
        }
        assertThat(faults).isEmpty();
    }

    /** Starts a server on which "1" is a valid stream, group, consumer, number and entry id. */
    private static RealServer newServer() throws IOException {
        RealServer server =
                new RealServer(settings -> settings.protocol = DefaultRespVersion.RESP3);
        try (RespClient client = server.connect()) {
            assertThat(client.call("XGROUP", "CREATE", "1", "1", "0", "MKSTREAM"))
                    .isEqualTo("+OK\r\n");
        }
        return server;
    }

    private static void check(
            RealServer server, List<String> request, String value, List<String> faults)
            throws IOException {
        String bytes = new String(value.getBytes(UTF_8), ISO_8859_1);
        try (RespClient client = server.connect()) {
            client.send(
                    request.stream()
                            .map(word -> word.replace(PLACEHOLDER, bytes))
                            .toArray(String[]::new));
            client.endOutput(); // ends a blocking read
            String reply = client.readFrame();
            String text = RespClient.textOf(reply);
            // A line break from the argument would end the error in the middle of the quotation.
            boolean isBroken = text.endsWith(" '\r\n") || text.contains("\uFFFD");
            if (reply.startsWith("-") && (reply.length() > MAX_ERROR_BYTES || isBroken)) {
                faults.add(request + ": " + text.substring(0, Math.min(text.length(), 100)));
            }
        }
    }

    /** Adds the request with a long argument in each position, and with an extra one at its end. */
    private static void addVariants(List<String> request, Set<List<String>> variants) {
        variants.add(concat(request, List.of(PLACEHOLDER)));
        for (int i = 0; i < request.size(); i++) {
            List<String> variant = new ArrayList<>(request);
            variant.set(i, PLACEHOLDER);
            variants.add(variant);
        }
    }

    /** Returns the shortest argument list, followed by one list for each option or alternative. */
    private static List<List<String>> forms(List<ArgumentSpec> arguments) {
        List<List<String>> shortest =
                arguments.stream()
                        .map(argument ->
                                argument.flags().contains("optional")
                                        ? List.<String>of()
                                        : forms(argument).getFirst())
                        .toList();
        Set<List<String>> forms = new LinkedHashSet<>();
        forms.add(shortest.stream().flatMap(List::stream).toList());
        for (int i = 0; i < arguments.size(); i++) {
            for (List<String> form : forms(arguments.get(i))) {
                List<List<String>> parts = new ArrayList<>(shortest);
                parts.set(i, form);
                forms.add(parts.stream().flatMap(List::stream).toList());
            }
        }
        return List.copyOf(forms);
    }

    private static List<List<String>> forms(ArgumentSpec argument) {
        List<List<String>> values =
                switch (argument.type()) {
                    case "pure-token" -> List.of(List.of());
                    case "block" -> forms(argument.arguments());
                    case "oneof" ->
                            argument.arguments().stream()
                                    .flatMap(choice -> forms(choice).stream())
                                    .toList();
                    default -> List.of(List.of(isUuid(argument.name()) ? UUID : "1"));
                };
        String keyword = argument.token();
        List<String> token = keyword == null ? List.of() : List.of(keyword);
        return values.stream().map(value -> concat(token, value)).toList();
    }

    private static boolean isUuid(String name) {
        return Set.of("partition_key", "event_id", "subscription_id").contains(name);
    }

    private static List<String> concat(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }
}
