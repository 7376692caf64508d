package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.GroupCall;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.ClientCommandState;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the consumer group commands, such as XREADGROUP and XACK, that one client has in flight,
 * and decides whether its next command must wait for them.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class InFlightGroupCalls implements ClientCommandState {
    /** Maximum number of acknowledgements in flight. Pipelined acknowledgements share events. */
    private static final int MAX_IN_FLIGHT = 1024;

    /** Approximate memory use of a queued call and its reply, excluding the arguments. */
    private static final int CALL_BYTES = 512;

    private int inFlight;
    private long heldBytes;

    /** The call that later requests must wait for, or null. */
    private @Nullable GroupCallReply exclusive;

    /** Unblocks the exclusive call, with an error or (given null) an empty reply. */
    private @Nullable Consumer<@Nullable String> unblocker;

    /** The calls of the current EXEC that have yet to be submitted, by stream. */
    private final Map<StreamId, List<GroupCall>> collected = new HashMap<>();

    public static InFlightGroupCalls of(CommandDispatcher client) {
        return client.getOrCreateState(
                Kind.GROUP_CALLS, InFlightGroupCalls.class, _ -> new InFlightGroupCalls());
    }

    @Override
    public boolean blocksNextRequest() {
        return exclusive != null || inFlight >= MAX_IN_FLIGHT || !collected.isEmpty();
    }

    @Override
    public boolean isBusy() {
        return inFlight > 0;
    }

    @Override
    public long heldBytes() {
        return heldBytes + ((long) CALL_BYTES * inFlight);
    }

    /** Unblocks a blocked XREADGROUP with an error, or with an empty reply if that is null. */
    public void stopWaiting(@Nullable String error) {
        Consumer<@Nullable String> action = unblocker;
        if (action != null) {
            action.accept(error);
        }
    }

    @Override
    public void stopWaiting() {
        stopWaiting(/* error= */ null);
    }

    @Override
    public void cancelAll(@Nullable Failure reason) {
        stopWaiting(reason == null ? null : ErrorReplies.of(reason));
    }

    void onBegun(GroupCallReply reply, boolean isExclusive, long bytes) {
        inFlight++;
        heldBytes += bytes;
        exclusive = isExclusive ? reply : exclusive;
    }

    void onBlocking(Consumer<@Nullable String> action) {
        unblocker = action;
    }

    void onDone(GroupCallReply reply, long bytes) {
        inFlight--;
        heldBytes -= bytes;
        if (exclusive == reply) {
            exclusive = null;
            unblocker = null;
        }
    }

    /** Submits a call once EXEC has run, in one batch with the stream's other calls. */
    void submitAfterExec(StreamId stream, GroupCall call, CommandDispatcher client) {
        if (collected.isEmpty()) {
            client.connection()
                    .eventLoop()
                    .execute(() -> {
                        collected.forEach(client.commands().streamGroups()::submitAll);
                        collected.clear();
                    });
        }
        collected.computeIfAbsent(stream, _ -> new ArrayList<>()).add(call);
    }
}
