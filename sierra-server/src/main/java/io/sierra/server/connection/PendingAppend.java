package io.sierra.server.connection;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespVersion;
import io.sierra.storage.agent.AppendRequest;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** An in-flight append, which is also the placeholder for its reply in the reply queue. */
public class PendingAppend extends AppendRequest implements PendingReply, EventLoopCompletion {
    /** Estimated memory overhead of an in-flight event, excluding its name and data. */
    private static final int EVENT_BYTES = 400;

    private final Command.Write command;
    private final AppendReplyFormat reply;
    private final ClientConnection connection;
    private final CommandDescriptor knownCommand;
    private final RespVersion version;
    private final long startNanos;
    private final long lengthBytes;
    private final @Nullable Arguments request;
    private final boolean reportsIdConflictLast;

    /** Written by the bucket thread, and published through the completion queue. */
    private @Nullable AppendResult result;

    /** Written before the completion is queued, if the result is an event id conflict. */
    private @Nullable EventIdConflictExplanation explanation;

    private boolean done;
    private int blockedBytes;

    /** Creates the append for the connection's current command. */
    public PendingAppend(
            Command.Write command,
            AppendReplyFormat reply,
            ClientConnection connection,
            CommandDescriptor knownCommand) {
        super(command.partitionKey(), command.events(), command.checks(), connection.completions());
        this.command = command;
        this.reply = reply;
        this.connection = connection;
        this.knownCommand = knownCommand;
        this.version = connection.session().version();
        this.startNanos = connection.startNanos();
        this.lengthBytes = lengthBytes(command);
        this.request = connection.request();
        this.reportsIdConflictLast = !connection.permissions().mayReadAllStreams();
    }

    @Override
    public Object origin() {
        return connection;
    }

    @Override
    public final boolean reportsIdConflictLast() {
        return reportsIdConflictLast;
    }

    /** Stores the result. Called by the thread that completed the append. */
    final void finish(AppendResult appendResult) {
        result = appendResult;
    }

    /** Finds out what differs from the stored event. Blocks. */
    final void explain(Failure.EventIdConflict conflict) {
        try {
            explanation = EventIdConflictExplanation.find(conflict, command, connection.node());
        } catch (IOException _) {
            // The error is correct without the explanation.
        }
    }

    @Override
    public final void runOnEventLoop() {
        done = true;
        connection.onAppendDone(this);
    }

    @Override
    public final int heldBytes() {
        return blockedBytes; // the result is small, and lengthBytes() covers in-flight events
    }

    /** Counts the events as held memory until the reply is written. */
    final void block() {
        blockedBytes = (int) Math.min(lengthBytes, Integer.MAX_VALUE);
    }

    @Override
    public final ClientConnection connection() {
        return connection;
    }

    final CommandDescriptor knownCommand() {
        return knownCommand;
    }

    protected final RespVersion version() {
        return version;
    }

    protected final long startNanos() {
        return startNanos;
    }

    final @Nullable Arguments request() {
        return request;
    }

    /** Returns the memory that the events use while in flight. */
    final long lengthBytes() {
        return lengthBytes;
    }

    /** Returns the bytes to reserve on top of the decoded request: half the per-event overhead. */
    final long moreBytes() {
        return (long) EVENT_BYTES / 2 * command.events().size();
    }

    final AppendResult result() {
        return Objects.requireNonNull(result);
    }

    @Override
    public final boolean isDone() {
        return done;
    }

    @Override
    public void writeTo(ReplyQueue out) {
        switch (result()) {
            case Refused(var failure) when isNil(failure) -> out.writer(version).writeNull();
            case Refused(var failure) ->
                    out.writer(version)
                            .writeError(connection.withFencingReason(errorText(failure)));
            case Appended appended -> writeAppended(appended, out);
        }
    }

    /** Returns true if the failure gets a nil reply instead of an error. */
    final boolean isNil(Failure failure) {
        return reply.repliesWithNil(failure);
    }

    public String errorText(Failure failure) {
        String own = reply.errorText(failure);
        String text =
                own != null
                        ? own
                        : connection.permissions().textOf(failure, command.partitionKey());
        return explanation == null
                ? text
                : explanation.addTo(text, connection.permissions().userIfRestricted());
    }

    protected void writeAppended(Appended appended, ReplyQueue out) {
        int leader = connection.leaderElsewhere(appended.partitionId());
        reply.write(command, appended, leader, out.writer(version));
    }

    @Override
    public void discard() {}

    private static long lengthBytes(Command.Write write) {
        long length = (long) EVENT_BYTES * write.events().size();
        for (NewEvent event : write.events()) {
            length += (long) event.name().length + event.payload().length + event.metadata().length;
        }
        return length;
    }
}
