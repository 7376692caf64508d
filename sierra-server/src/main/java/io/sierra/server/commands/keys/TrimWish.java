package io.sierra.server.commands.keys;

import io.sierra.server.commands.Words;
import io.sierra.server.connection.RefusedException;
import org.jspecify.annotations.Nullable;

/**
 * {@code MAXLEN|MINID [=|~] <threshold> [LIMIT <n>]}: what a client wants to be left of a stream.
 *
 * @param maxLength most entries to keep; {@link Long#MAX_VALUE} with MINID
 * @param minId first id to keep; null with MAXLEN
 * @param isApproximate whether more may stay
 * @param limit most entries to take at once; {@link Long#MAX_VALUE} without a limit
 */
record TrimWish(long maxLength, @Nullable EntryId minId, boolean isApproximate, long limit) {
    /** Reader of these options, among which others may stand. */
    static final class Options {
        private static final long NO_LIMIT = -1;

        private boolean isThere;
        private long maxLength = Long.MAX_VALUE;
        private @Nullable EntryId minId;
        private boolean isApproximate;
        private long limit = NO_LIMIT;

        /** Takes one with its values if it is next. */
        boolean take(Words words) {
            // What becomes of pending entries needs no choice: they are never trimmed.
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

        /** The wish; null if there is none. */
        @Nullable TrimWish wish() {
            if (limit != NO_LIMIT && !isApproximate) {
                throw new RefusedException(
                        "ERR syntax error, LIMIT cannot be used without "
                                + (isThere
                                        ? "the special ~ option"
                                        : "specifying a trimming strategy"));
            }
            return isThere
                    ? new TrimWish(
                            maxLength, minId, isApproximate, limit > 0 ? limit : Long.MAX_VALUE)
                    : null;
        }

        private void takeExactness(Words words) {
            if (isThere) {
                throw new RefusedException(
                        "ERR syntax error, MAXLEN and MINID options at the same time are not"
                                + " compatible");
            }
            isThere = true;
            isApproximate = !words.takeKeyword("=") && words.takeKeyword("~");
        }

        private static long takeCount(Words words, String option) {
            long count = RedisNumbers.take(words);
            if (count < 0) {
                throw new RefusedException("ERR The " + option + " argument must be >= 0.");
            }
            return count;
        }
    }
}
