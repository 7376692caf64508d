package io.sierra.server.retention;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All retention policies of a store at one time. The policy with the longest pattern that matches a
 * stream applies. The stream {@code order-1~}, which holds the snapshots of {@code order-1},
 * follows the policy of {@code order-1}, unless a policy names it itself; see also {@link
 * #appliesTo}.
 */
final class PolicySet {

    /** Limited because each event is matched against all policies, and each change stores all. */
    static final int MAX_POLICIES = 256;

    /** Match order: longest first, then explicit before inherited, then exact before prefix. */
    private static final Comparator<PolicyMatcher> LONGEST_FIRST =
            Comparator.comparingInt((PolicyMatcher match) -> -match.name.length)
                    .thenComparing(match -> match.isInherited)
                    .thenComparing(match -> match.rule.isPrefix());

    static final PolicySet NONE = new PolicySet(List.of());

    private final List<RetentionPolicy> rules;

    private final PolicyMatcher[] matches;

    /** A name or prefix in UTF-8, and the policy of the streams that it matches. */
    private static final class PolicyMatcher {
        final RetentionPolicy rule;
        final String pattern;
        final byte[] name;

        /** True if this match is the snapshot stream of the stream that the policy names. */
        final boolean isInherited;

        PolicyMatcher(RetentionPolicy rule, @Nullable StreamId snapshots) {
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

    PolicySet(Collection<RetentionPolicy> rules) {
        this.rules = rules.stream().sorted(Comparator.comparing(RetentionPolicy::pattern)).toList();
        List<PolicyMatcher> found = new ArrayList<>();
        for (RetentionPolicy rule : this.rules) {
            found.add(new PolicyMatcher(rule, /* snapshots= */ null));
            StreamId snapshots = rule.snapshots();
            if (snapshots != null) {
                found.add(new PolicyMatcher(rule, snapshots));
            }
        }
        this.matches = found.stream().sorted(LONGEST_FIRST).toArray(PolicyMatcher[]::new);
    }

    List<RetentionPolicy> all() {
        return rules;
    }

    List<RetentionPolicy> ofKind(RetentionPolicy.Keep keep) {
        return rules.stream().filter(rule -> rule.keep() == keep).toList();
    }

    @Nullable RetentionPolicy find(String pattern) {
        return rules.stream().filter(rule -> rule.pattern().equals(pattern)).findAny().orElse(null);
    }

    PolicySet with(RetentionPolicy rule) {
        return new PolicySet(
                Stream.concat(without(rule.pattern()).rules.stream(), Stream.of(rule)).toList());
    }

    PolicySet without(String pattern) {
        return new PolicySet(
                rules.stream().filter(rule -> !rule.pattern().equals(pattern)).toList());
    }

    /** Returns the policy that applies to a stream, or null. */
    @Nullable RetentionPolicy of(StreamId stream) {
        return of(stream.utf8(), stream.lengthBytes());
    }

    /** Returns the policy for the stream named by the first {@code length} bytes, or null. */
    @Nullable RetentionPolicy of(byte[] streamId, int length) {
        if (streamId[0] == '$') {
            return null;
        }
        for (PolicyMatcher match : matches) {
            int end = match.name.length;
            if (end <= length
                    && Arrays.equals(match.name, 0, end, streamId, 0, end)
                    && (end == length || match.rule.isPrefix())) {
                return match.rule;
            }
        }
        return null;
    }

    /** Returns the patterns under the prefix of {@code outer} that belong to other policies. */
    List<String> within(RetentionPolicy outer) {
        byte[] prefix = outer.name().getBytes(UTF_8);
        return Arrays.stream(matches)
                .filter(match -> !match.rule.equals(outer) && match.startsWith(prefix))
                .filter(match ->
                        !match.isInherited || match.rule.equals(of(match.name, match.name.length)))
                .map(match -> match.pattern)
                .toList();
    }

    /**
     * Decides whether a retention policy may delete from a stream.
     *
     * <p>The snapshots of a stream such as {@code order-1} are stored in {@code order-1~}. {@link
     * #of} assigns that stream to the policy of {@code order-1} by its name alone, because a
     * deletion by prefix can exempt streams only by name. The policy deletes from {@code order-1~}
     * only if the stream really holds the snapshots, that is, if {@code order-1} exists under the
     * same partition key.
     */
    boolean appliesTo(RetentionPolicy policy, StreamIdWithPartitionKey stream, Node node)
            throws IOException {
        if (!policy.equals(of(stream.id()))) {
            return false;
        }
        if (policy.isPrefix() || policy.name().equals(stream.id().toString())) {
            return true;
        }
        long watermark = node.reader().watermark(node.partitioning().partitionOf(stream.key()));
        return node.reader().streamVersion(StreamId.of(policy.name()), stream.key(), watermark)
                >= 0;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof PolicySet that && rules.equals(that.rules);
    }

    @Override
    public int hashCode() {
        return rules.hashCode();
    }
}
