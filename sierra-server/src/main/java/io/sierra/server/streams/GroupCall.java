package io.sierra.server.streams;

import io.sierra.server.connection.RefusedException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A command on its way through the groups of one stream. The stream's thread calls its methods,
 * which may refuse with a {@link RefusedException}.
 */
public interface GroupCall {
    /**
     * Whether its request depends on all that is confirmed, which takes a question to the leader.
     */
    default boolean needsLatest() {
        return true;
    }

    /**
     * The request to store; null if it needs none. May be asked again, and must not refuse because
     * of what a lagging node lacks.
     */
    default @Nullable GroupRequest plan(Round round) throws IOException {
        return null;
    }

    /**
     * Answers after its request was applied.
     *
     * @return false if it has to be planned again instead
     */
    default boolean answer(Round round, Outcome outcome) throws IOException {
        throw new IllegalStateException("this call has not planned a request");
    }

    /** Answers without a request. The groups have all that was confirmed before the call began. */
    void answer(Round round) throws IOException;

    /** Answers with the text of an error; any thread. */
    void fail(String error);
}
