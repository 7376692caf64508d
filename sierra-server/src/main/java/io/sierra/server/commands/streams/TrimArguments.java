package io.sierra.server.commands.streams;

import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.resp.CommandRejectedException;
import org.jspecify.annotations.Nullable;

/**
 * The trim arguments of XADD and XTRIM: {@code MAXLEN|MINID [=|~] <threshold> [LIMIT <n>]}.
 *
 * @param maxLength the maximum number of entries to keep; {@link Long#MAX_VALUE} with MINID
 * @param minId the first id to keep; null with MAXLEN
 * @param isApproximate true if more entries may remain
 * @param limit the maximum number of entries to remove; {@link Long#MAX_VALUE} for no limit
 */
record TrimArguments(long maxLength, @Nullable EntryId minId, boolean isApproximate, long limit) {
    /** Parses trim arguments, which may be interleaved with other options. */
    static final class Parser {
        private static final long NO_LIMIT = -1;

        private boolean hasStrategy;
        private long maxLength = Long.MAX_VALUE;
        private @Nullable EntryId minId;
        private boolean isApproximate;
        private long limit = NO_LIMIT;

        /** Consumes the next option and returns true if it is a trim option. */
        boolean take(ArgumentCursor words) {
            // Accepted and ignored, because pending entries are never trimmed.
            if (words.takeKeyword("KEEPREF")
                    || words.takeKeyword("DELREF")
                    || words.takeKeyword("ACKED")) {
                return true;
            }
            if (words.remaining() < 2) {
                return false;
            }
            if (words.takeKeyword("MAXLEN")) {
                takeExactness(words);
                maxLength = takeCount(words, "MAXLEN");
            } else if (words.takeKeyword("MINID")) {
                takeExactness(words);
                minId = EntryId.take(words);
            } else if (words.takeKeyword("LIMIT")) {
                limit = takeCount(words, "LIMIT");
            } else {
                return false;
            }
            return true;
        }

        /** Returns the parsed arguments, or null if neither MAXLEN nor MINID was given. */
        @Nullable TrimArguments build() {
            if (limit != NO_LIMIT && !isApproximate) {
                throw new CommandRejectedException(
                        "ERR syntax error, LIMIT cannot be used without "
                                + (hasStrategy
                                        ? "the special ~ option"
                                        : "specifying a trimming strategy"));
            }
            return hasStrategy
                    ? new TrimArguments(
                            maxLength, minId, isApproximate, limit > 0 ? limit : Long.MAX_VALUE)
                    : null;
        }

        private void takeExactness(ArgumentCursor words) {
            if (hasStrategy) {
                throw new CommandRejectedException(
                        "ERR syntax error, MAXLEN and MINID options at the same time are not"
                                + " compatible");
            }
            hasStrategy = true;
            isApproximate = !words.takeKeyword("=") && words.takeKeyword("~");
        }

        private static long takeCount(ArgumentCursor words, String option) {
            long count = RedisIntegerParser.take(words);
            if (count < 0) {
                throw new CommandRejectedException("ERR The " + option + " argument must be >= 0.");
            }
            return count;
        }
    }
}
