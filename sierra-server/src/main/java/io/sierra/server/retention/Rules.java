package io.sierra.server.retention;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.StreamId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All retention policies of a store at one time. The longest pattern that matches a stream applies.
 * A snapshot stream follows the policy of its base stream, unless a policy names it itself; see
 * also {@link PolicyScope}.
 */
final class Rules {

    /** Most rules: each new event is compared with all, and each change stores all. */
    static final int MAX_RULES = 256;

    /** An exact name precedes a prefix of the same length, and both precede an inherited name. */
    private static final Comparator<Match> LONGEST_FIRST =
            Comparator.comparingInt((Match match) -> -match.name.length)
                    .thenComparing(match -> match.isInherited)
                    .thenComparing(match -> match.rule.isPrefix());

    static final Rules NONE = new Rules(List.of());

    private final List<Rule> rules;

    private final Match[] matches;

    /** A name or prefix in UTF-8, and the policy of the streams that it matches. */
    private static final class Match {
        final Rule rule;
        final String pattern;
        final byte[] name;

        /** Whether this is the snapshot stream of the stream that the policy names. */
        final boolean isInherited;

        Match(Rule rule, @Nullable StreamId snapshots) {
            this.rule = rule;
            this.isInherited = snapshots != null;
            this.pattern = snapshots == null ? rule.pattern() : snapshots.toString();
            this.name = snapshots == null ? rule.name().getBytes(UTF_8) : snapshots.utf8();
        }

        boolean startsWith(byte[] prefix) {
            return name.length >= prefix.length
                    && Arrays.equals(name, 0, prefix.length, prefix, 0, prefix.length);
        }
    }

    Rules(Collection<Rule> rules) {
        this.rules = rules.stream().sorted(Comparator.comparing(Rule::pattern)).toList();
        List<Match> found = new ArrayList<>();
        for (Rule rule : this.rules) {
            found.add(new Match(rule, /* snapshots= */ null));
            StreamId snapshots = rule.snapshots();
            if (snapshots != null) {
                found.add(new Match(rule, snapshots));
            }
        }
        this.matches = found.stream().sorted(LONGEST_FIRST).toArray(Match[]::new);
    }

    /** The rules in the order of their patterns. */
    List<Rule> all() {
        return rules;
    }

    List<Rule> keeping(Rule.Keep keep) {
        return rules.stream().filter(rule -> rule.keep() == keep).toList();
    }

    /** The policy with exactly this pattern; null if there is none. */
    @Nullable Rule find(String pattern) {
        return rules.stream().filter(rule -> rule.pattern().equals(pattern)).findAny().orElse(null);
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
        for (Match match : matches) {
            int end = match.name.length;
            if (end <= length
                    && Arrays.equals(match.name, 0, end, streamId, 0, end)
                    && (end == length || match.rule.isPrefix())) {
                return match.rule;
            }
        }
        return null;
    }

    /** Patterns of the streams with a policy's prefix that follow another policy. */
    List<String> within(Rule outer) {
        byte[] prefix = outer.name().getBytes(UTF_8);
        return Arrays.stream(matches)
                .filter(match -> !match.rule.equals(outer) && match.startsWith(prefix))
                .filter(match ->
                        !match.isInherited || match.rule.equals(of(match.name, match.name.length)))
                .map(match -> match.pattern)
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
