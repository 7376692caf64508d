package io.sierra.server.commands;

import io.sierra.consumers.gaps.GapPolicy;
import io.sierra.consumers.gaps.GapPolicy.Completeness;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Parses a consumer's options {@code SINCE}, {@code COMPLETE} and {@code ALLOWEXPIRED}. */
public final class GapOptionParser {
    private final ArgumentCursor words;
    private @Nullable Completeness completeness;
    private boolean allowsAll;
    private long allowedMillis = GapPolicy.ALLOWS_NONE;
    private boolean isSinceFirst;
    private OptionalLong sinceMillis = OptionalLong.empty();

    public GapOptionParser(ArgumentCursor words) {
        this.words = words;
    }

    /** Consumes one of the options, and returns true if one is next. */
    public boolean takeOption() {
        if (words.takeKeyword("SINCE")) {
            takeSince();
        } else if (words.takeKeyword("COMPLETE")) {
            takeCompleteness();
        } else if (words.takeKeyword("ALLOWEXPIRED")) {
            takeAllowed();
        } else {
            return false;
        }
        return true;
    }

    private void takeSince() {
        ArgumentCursor.requireNotDuplicate(!hasSince(), "SINCE");
        isSinceFirst = words.takeKeyword("FIRST");
        if (!isSinceFirst) {
            sinceMillis = OptionalLong.of(words.takeTime("SINCE"));
        }
    }

    private void takeCompleteness() {
        ArgumentCursor.requireNotDuplicate(completeness == null, "COMPLETE");
        if (words.takeKeyword("STREAMS")) {
            completeness = Completeness.STREAMS;
        } else if (words.takeKeyword("HISTORY")) {
            completeness = Completeness.HISTORY;
        } else {
            completeness = Completeness.SINCE_START;
        }
    }

    private void takeAllowed() {
        ArgumentCursor.requireNotDuplicate(!allowsAll && !allowsSome(), "ALLOWEXPIRED");
        allowsAll = words.takeKeyword("ALL");
        if (!allowsAll) {
            allowedMillis = words.takeTime("ALLOWEXPIRED");
            allowsAll = allowedMillis == Long.MAX_VALUE;
        }
    }

    private boolean allowsSome() {
        return allowedMillis != GapPolicy.ALLOWS_NONE;
    }

    private boolean hasSince() {
        return isSinceFirst || sinceMillis.isPresent();
    }

    /** Rejects the options that do not apply to a member of a group. */
    public void requireValidForGroup() {
        if (hasSince()) {
            throw ArgumentCursor.invalidArgument(
                    "SINCE cannot be combined with GROUP: a group stores its own start");
        }
        if (completeness != null && completeness != Completeness.SINCE_START) {
            throw ArgumentCursor.invalidArgument(
                    "COMPLETE %s cannot be combined with GROUP: a group starts at the events that exist"
                            .formatted(completeness));
        }
    }

    /** Returns true for {@code SINCE FIRST}. */
    public boolean isSinceFirst() {
        return isSinceFirst;
    }

    /** Returns the time after {@code SINCE}. */
    public OptionalLong sinceMillis() {
        return sinceMillis;
    }

    /**
     * Returns the policy, to which the caller adds the start. A time after {@code ALLOWEXPIRED}
     * implies {@code COMPLETE}.
     */
    public GapPolicy policy(boolean isCompleteByDefault) {
        if (allowsAll || !(isCompleteByDefault || completeness != null || allowsSome())) {
            return GapPolicy.UNCHECKED;
        }
        return GapPolicy.withoutStart(
                completeness == null ? Completeness.SINCE_START : completeness, allowedMillis);
    }
}
