package io.sierra.consumers.streamgroups;

import io.sierra.protocol.reply.ErrorCode;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.resp.ReadExceptionMapper;
import java.io.IOException;

/**
 * Turns a temporary error into the reply {@code UNKNOWN} if it occurs after a consumer group
 * request was stored, because the request may have taken effect.
 */
final class UnknownOutcomeErrorMapper {
    private UnknownOutcomeErrorMapper() {}

    interface Step<T> {
        T run() throws IOException;
    }

    /** Runs a step after the append; a temporary error, such as TRYAGAIN, becomes UNKNOWN. */
    static <T> T afterAppend(Step<T> step) throws IOException {
        try {
            return step.run();
        } catch (IOException | CommandRejectedException e) {
            String error =
                    e instanceof CommandRejectedException rejection
                            ? rejection.errorReply()
                            : ErrorReplies.of(ReadExceptionMapper.toFailure(e));
            if (ErrorCode.isTemporary(error.substring(0, Math.max(0, error.indexOf(' '))))) {
                throw outcomeUnknown("this node cannot read its outcome now");
            }
            throw e;
        }
    }

    static CommandRejectedException outcomeUnknown(String reason) {
        return new CommandRejectedException("UNKNOWN the request is stored, but " + reason);
    }
}
