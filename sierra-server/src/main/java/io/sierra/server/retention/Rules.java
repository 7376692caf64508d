package io.sierra.server.retention;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.StreamId;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** All rules of a store at one time. Of those that fit a stream the longest pattern counts. */
final class Rules {

    /** Most rules: each new event is compared with all, and each change stores all. */
    static final int MAX_RULES = 256;

    private static final Comparator<Rule> LONGEST_FIRST =
            Comparator.comparingInt((Rule rule) -> -rule.name().length())
                    .thenComparing(Rule::isPrefix)
                    .thenComparing(Rule::pattern);

    static final Rules NONE = new Rules(List.of());

    private final List<Rule> rules;

    /** Names of the rules in UTF-8, in the same order. */
    private final byte[][] names;

    Rules(Collection<Rule> rules) {
        this.rules = rules.stream().sorted(LONGEST_FIRST).toList();
        this.names =
                this.rules.stream().map(rule -> rule.name().getBytes(UTF_8)).toArray(byte[][]::new);
    }

    /** The rules in the order of their patterns. */
    List<Rule> all() {
        return rules.stream().sorted(Comparator.comparing(Rule::pattern)).toList();
    }

    List<Rule> keeping(Rule.Keep keep) {
        return rules.stream().filter(rule -> rule.keep() == keep).toList();
    }

    boolean has(String pattern) {
        return rules.stream().anyMatch(rule -> rule.pattern().equals(pattern));
    }

    Rules with(Rule rule) {
        return new Rules(
                Stream.concat(without(rule.pattern()).rules.stream(), Stream.of(rule)).toList());
    }

    Rules without(String pattern) {
        return new Rules(rules.stream().filter(rule -> !rule.pattern().equals(pattern)).toList());
    }

    /** The rule that counts for a stream; null if it has none. */
    @Nullable Rule of(StreamId stream) {
        return of(stream.utf8(), stream.lengthBytes());
    }

    /** The same for the first bytes of an array. */
    @Nullable Rule of(byte[] streamId, int length) {
        if (streamId[0] == '$') {
            return null;
        }
        for (int i = 0; i < names.length; i++) {
            int end = names[i].length;
            if (end <= length
                    && Arrays.equals(names[i], 0, end, streamId, 0, end)
                    && (end == length || rules.get(i).isPrefix())) {
                return rules.get(i);
            }
        }
        return null;
    }

    /** Patterns that take streams away from a rule by prefix. */
    List<String> within(Rule outer) {
        return rules.stream()
                .filter(rule -> !rule.equals(outer) && rule.name().startsWith(outer.name()))
                .map(Rule::pattern)
                .toList();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Rules that && rules.equals(that.rules);
    }

    @Override
    public int hashCode() {
        return rules.hashCode();
    }
}
