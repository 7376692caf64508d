package io.sierra.server.commands;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.connection.AppendReplyFormat;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.CommandDescriptor;
import io.sierra.server.connection.PendingAppend;
import io.sierra.server.connection.ReplyQueue;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.ErrorReplies;
import java.util.List;

/**
 * An EXEC whose events are in flight as one atomic append. The transaction's other commands run
 * once the events are committed and all requests before the EXEC have been answered.
 */
final class PendingTransaction extends PendingAppend {
    private final Transaction transactions;
    private final List<QueuedCommand> commands;

    PendingTransaction(
            Command.Write write,
            ClientConnection connection,
            CommandDescriptor exec,
            Transaction transactions,
            List<QueuedCommand> commands) {
        super(write, AppendReplyFormat.OF_EVENTS, connection, exec);
        this.transactions = transactions;
        this.commands = commands;
    }

    @Override
    public String errorText(Failure failure) {
        for (QueuedCommand queued : commands) {
            String own =
                    queued.request() instanceof Request.Append(_, var reply)
                            ? reply.errorText(failure)
                            : null;
            if (own != null) {
                return ErrorReplies.ofTransaction(failure, own);
            }
        }
        return ErrorReplies.ofTransaction(failure, super.errorText(failure));
    }

    @Override
    protected void writeAppended(Appended appended, ReplyQueue out) {
        TransactionEvents stored = new TransactionEvents(appended, startNanos());
        out.replaceCurrentReply(() -> transactions.reply().write(commands, version(), stored));
    }

    @Override
    public void writeTo(ReplyQueue out) {
        super.writeTo(out);
        transactions.onFinished(this);
    }

    @Override
    public void discard() {
        transactions.onFinished(this);
    }
}
