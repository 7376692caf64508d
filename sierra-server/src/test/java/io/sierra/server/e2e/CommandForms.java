package io.sierra.server.e2e;

import io.sierra.server.spec.ArgumentSpec;
import io.sierra.server.spec.CommandSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Derives requests from the syntax in commands.json, so that every argument occurs in one. */
final class CommandForms {
    /** The default for a name. A stream, a group and a consumer of this name should exist. */
    static final String NAME = "seed";

    private static final String UUID = "550e8400-e29b-41d4-a716-446655440000";

    /** Valid values for arguments that are not free text, by argument or command and argument. */
    private static final Map<String, String> SAMPLES =
            Map.ofEntries(
                    Map.entry("partition_key", UUID),
                    Map.entry("event_id", UUID),
                    Map.entry("subscription_id", UUID),
                    Map.entry("start", "0"),
                    Map.entry("end", "+"),
                    Map.entry("ecut end", "1"),
                    Map.entry("id", "0"),
                    Map.entry("lastid", "0"),
                    Map.entry("xadd id", "*"),
                    Map.entry("xreadgroup id", ">"),
                    Map.entry("version", "0"),
                    Map.entry("sequence", "0"),
                    Map.entry("partition", "0"),
                    Map.entry("partition,partition", "0,1"),
                    Map.entry("first-last", "0-1"),
                    Map.entry("stream_id=version", NAME + "=0"),
                    Map.entry("partition_id=sequence", "0=0"),
                    Map.entry("threshold", "1"),
                    Map.entry("time", "1700000000000"),
                    Map.entry("cursor", "0"),
                    Map.entry("index", "0"),
                    Map.entry("protover", "3"),
                    Map.entry("deliveries", "2"),
                    Map.entry("esub milliseconds", "100"),
                    Map.entry("epsub milliseconds", "100"),
                    Map.entry("mode", "on"),
                    Map.entry("client-type", "pubsub"),
                    Map.entry("skipme", "yes"),
                    Map.entry("category", "read"),
                    Map.entry("command", "exists"),
                    Map.entry("command-name", "epsub"),
                    Map.entry("section", "all"),
                    Map.entry("parameter", "slowlog-max-len"),
                    Map.entry("config value", "10000"));

    /** Prefixes that make a free name do more, by argument or command and argument. */
    private static final Map<String, String> PREFIXES =
            Map.of(
                    "rule",
                    "~",
                    "channel",
                    "sierra:stream:",
                    "psubscribe pattern",
                    "sierra:stream:");

    /** Text that lengthens an argument by as many separators as possible, by argument. */
    private static final Map<String, String> FILLERS =
            Map.of("partition,partition", ",0", "channel", "&a", "start", "-0", "id", "-0");

    private CommandForms() {}

    /**
     * A keyword or a value of a request.
     *
     * @param spec null for a keyword
     * @param repeated the outermost repeatable argument that the word belongs to, if any
     */
    record Word(String text, @Nullable ArgumentSpec spec, @Nullable ArgumentSpec repeated) {
        boolean isName() {
            return spec != null && text.contains(NAME) && !text.contains("=");
        }

        boolean isNumber() {
            return spec != null && spec.type().equals("integer");
        }

        /** Returns this word with the text appended to its name. */
        Word plus(String suffix) {
            return isName() ? with(text + suffix) : this;
        }

        /** Returns this word lengthened by about {@code bytes}. */
        Word lengthened(int bytes) {
            String name = spec == null ? "" : spec.name();
            String filler = FILLERS.getOrDefault(name, "x");
            return with(
                    text
                            + (name.equals("channel") ? "?" : "")
                            + filler.repeat(bytes / filler.length()));
        }

        Word with(String newText) {
            return new Word(newText, spec, repeated);
        }
    }

    /** Returns the shortest form of a command, and a form for each option and alternative. */
    static List<List<Word>> of(String fullName, CommandSpec command) {
        List<Word> start = keywords(fullName, null);
        return sequence(start.getFirst().text(), command.arguments(), null).stream()
                .map(form -> concat(start, form))
                .distinct()
                .toList();
    }

    private static List<List<Word>> sequence(
            String command, List<ArgumentSpec> arguments, @Nullable ArgumentSpec repeated) {
        List<List<Word>> forms = new ArrayList<>();
        for (int varied = -1; varied < arguments.size(); varied++) {
            List<List<Word>> partial = List.of(List.of());
            for (int i = 0; i < arguments.size(); i++) {
                List<List<Word>> all = forms(command, arguments.get(i), repeated);
                if (i == varied || !arguments.get(i).flags().contains("optional")) {
                    List<List<Word>> chosen = i == varied ? all : all.subList(0, 1);
                    partial =
                            partial.stream()
                                    .flatMap(
                                            head -> chosen.stream().map(tail -> concat(head, tail)))
                                    .toList();
                }
            }
            forms.addAll(partial);
        }
        return forms;
    }

    private static List<List<Word>> forms(
            String command, ArgumentSpec argument, @Nullable ArgumentSpec outer) {
        ArgumentSpec repeated =
                outer == null && argument.flags().contains("multiple") ? argument : outer;
        List<List<Word>> forms =
                switch (argument.type()) {
                    case "pure-token" -> List.of(List.of());
                    case "block" -> sequence(command, argument.arguments(), repeated);
                    case "oneof" ->
                            argument.arguments().stream()
                                    .flatMap(choice -> forms(command, choice, repeated).stream())
                                    .toList();
                    default ->
                            List.of(
                                    List.of(
                                            new Word(
                                                    sample(command, argument),
                                                    argument,
                                                    repeated)));
                };
        String token = argument.token();
        return token == null
                ? forms
                : forms.stream().map(form -> concat(keywords(token, outer), form)).toList();
    }

    private static String sample(String command, ArgumentSpec argument) {
        String name = argument.name();
        String qualified = command + " " + name;
        String fallback =
                argument.type().equals("integer")
                        ? "1"
                        : PREFIXES.getOrDefault(qualified, PREFIXES.getOrDefault(name, "")) + NAME;
        return SAMPLES.getOrDefault(qualified, SAMPLES.getOrDefault(name, fallback));
    }

    /** Returns a form whose repeatable arguments occur {@code times} times, with distinct names. */
    static List<Word> repeat(List<Word> form, int times, IntFunction<String> suffixes) {
        List<Word> words = new ArrayList<>();
        for (int start = 0, end; start < form.size(); start = end) {
            ArgumentSpec repeated = form.get(start).repeated();
            end = start + 1;
            while (repeated != null
                    && end < form.size()
                    && repeated.equals(form.get(end).repeated())) {
                end++;
            }
            for (int i = 0; i < (repeated == null ? 1 : times); i++) {
                for (Word word : form.subList(start, end)) {
                    boolean isCount =
                            word.spec() != null && word.spec().name().matches("num(names|ids)");
                    words.add(
                            isCount
                                    ? word.with(Integer.toString(times))
                                    : repeated == null ? word : word.plus(suffixes.apply(i)));
                }
            }
        }
        return words;
    }

    private static List<Word> keywords(String text, @Nullable ArgumentSpec repeated) {
        return Stream.of(text.split(" ", -1)).map(word -> new Word(word, null, repeated)).toList();
    }

    private static List<Word> concat(List<Word> head, List<Word> tail) {
        return Stream.concat(head.stream(), tail.stream()).toList();
    }
}
