package io.sierra.server.commands.workers;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.internal.ClientState;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The calls to groups that a client has under way. */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ClientCalls implements ClientState {
    /** Most acknowledgements under way; those of a pipeline share their events. */
    private static final int MAX_UNDER_WAY = 1024;

    private int underWay;
    private long heldBytes;

    /** The call that no later request may overtake; null if there is none. */
    private @Nullable CallReply exclusive;

    /** Ends the wait of that call, with an error or with nothing. */
    private @Nullable Consumer<@Nullable String> waitEnder;

    /** Index at which the next read of very many streams begins. */
    private int nextStream;

    /** Returns the consumer group calls of a client. */
    public static ClientCalls of(Client client) {
        return client.state(Kind.GROUP_CALLS, ClientCalls.class, _ -> new ClientCalls());
    }

    @Override
    public boolean isWaiting() {
        return exclusive != null || underWay >= MAX_UNDER_WAY;
    }

    @Override
    public boolean isBusy() {
        return underWay > 0;
    }

    @Override
    public long heldBytes() {
        return heldBytes;
    }

    /**
     * Ends a wait for entries.
     *
     * @param error for the client; null: it is told that there is nothing
     */
    public void endWait(@Nullable String error) {
        Consumer<@Nullable String> ender = waitEnder;
        if (ender != null) {
            ender.accept(error);
        }
    }

    @Override
    public void endWait() {
        endWait(/* error= */ null);
    }

    @Override
    public void end(@Nullable Failure reason) {
        endWait(reason == null ? null : ErrorReplies.of(reason));
    }

    void onBegun(CallReply reply, boolean isExclusive, long bytes) {
        underWay++;
        heldBytes += bytes;
        exclusive = isExclusive ? reply : exclusive;
    }

    void onBlocking(Consumer<@Nullable String> ender) {
        waitEnder = ender;
    }

    void onDone(CallReply reply, long bytes) {
        underWay--;
        heldBytes -= bytes;
        if (exclusive == reply) {
            exclusive = null;
            waitEnder = null;
        }
    }

    int nextStream() {
        return nextStream;
    }

    void goOnAt(int index) {
        nextStream = index;
    }
}
