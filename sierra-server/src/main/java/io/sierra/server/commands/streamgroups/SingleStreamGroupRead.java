package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.BlockedConsumer;
import io.sierra.consumers.streamgroups.CallBatch;
import io.sierra.consumers.streamgroups.GroupCall;
import io.sierra.consumers.streamgroups.GroupRequest;
import io.sierra.consumers.streamgroups.GroupRequestResult;
import io.sierra.consumers.streamgroups.LoadedConsumerGroups;
import io.sierra.consumers.streamgroups.StreamGroup;
import io.sierra.consumers.streamgroups.UnackedEntry;
import io.sierra.server.commands.streams.EntryId;
import io.sierra.server.resp.RespBuffer;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The part of an {@code XREADGROUP} command that reads one of the requested streams. It runs on the
 * thread that serves that stream's consumer groups.
 */
record SingleStreamGroupRead(
        RequestedStream source,
        GroupRequest.Take take,
        Mode mode,
        GroupCallReply reply,
        Consumer<Result> receiver)
        implements GroupCall {

    enum Mode {
        /** Reports what the stream has to offer, and changes nothing. */
        PROBE,
        /** Creates the consumer. */
        REGISTER,
        /** Delivers entries, and creates the consumer if necessary. */
        READ
    }

    /** The result for one stream. */
    sealed interface Result {
        Result NOTHING = new Probed(/* firstEntryBytes= */ 0, /* lacksConsumer= */ false);
    }

    /** The state of a stream; {@code firstEntryBytes} is 0 if no entry is available. */
    record Probed(long firstEntryBytes, boolean lacksConsumer) implements Result {}

    /** The encoded array of the delivered entries. */
    record Delivered(RespBuffer entries) implements Result {}

    record Failed(String error) implements Result {}

    BlockedConsumer asWaiter(CompletableFuture<Boolean> ticket) {
        return new BlockedConsumer(take, this, ticket);
    }

    @Override
    public boolean needsReadBarrier() {
        return source.after() != null;
    }

    @Override
    public @Nullable GroupRequest planRequest(CallBatch round) throws IOException {
        StreamGroup group = round.groups().group(take.group());
        if (group == null || mode == Mode.PROBE) {
            return null;
        }
        GroupRequest request =
                mode == Mode.REGISTER || isOverLimit(round) ? null : requestFor(round, group);
        return request != null || group.consumers().containsKey(take.consumer())
                ? request
                : new GroupRequest.AddConsumer(take.group(), take.consumer());
    }

    private boolean isOverLimit(CallBatch round) {
        return source.after() == null && round.isPendingLimitReached(take);
    }

    /** Returns the request that delivers entries, or null if no entries are available. */
    private @Nullable GroupRequest requestFor(CallBatch round, StreamGroup group)
            throws IOException {
        EntryId after = source.after();
        if (after == null) {
            return round.hasEntryFor(take) ? take : null;
        }
        UnackedEntry first = firstPending(round.groups(), group, after);
        return first == null
                ? null
                : new GroupRequest.ReadAgain(
                        take.group(), take.consumer(), take.limit(), first.version());
    }

    /** Returns the consumer's first pending entry after an id, excluding parked entries. */
    private @Nullable UnackedEntry firstPending(
            LoadedConsumerGroups groups, StreamGroup group, EntryId after) throws IOException {
        long first =
                new PendingRangeBound(after, /* isExclusive= */ true)
                        .first(groups.stream(), group.pending());
        return group.pending().entriesOf(take.consumer()).tailMap(first, true).values().stream()
                .filter(pending -> !(pending.isSetAside() && groups.parks()))
                .findFirst()
                .orElse(null);
    }

    /** Returns the size of the entry that a read would deliver first, or 0 if there is none. */
    private long firstEntryBytes(CallBatch round, StreamGroup group) throws IOException {
        EntryId after = source.after();
        if (after == null) {
            return round.hasEntryFor(take) ? Math.max(1, round.firstEntryBytes(take)) : 0;
        }
        UnackedEntry first = firstPending(round.groups(), group, after);
        return first == null ? 0 : Math.max(1, first.entry().sizeBytes());
    }

    @Override
    public boolean reply(CallBatch round, GroupRequestResult outcome) throws IOException {
        if (outcome.deliveries().isEmpty()) {
            return false; // other consumers took the entries, but there may be more
        }
        DeliveredEntryWriter.Form form =
                source.after() != null
                        ? DeliveredEntryWriter.Form.HISTORY
                        : take.minIdleMillis() == GroupRequest.NONE
                                ? DeliveredEntryWriter.Form.ENTRY
                                : DeliveredEntryWriter.Form.WITH_DELIVERY_INFO;
        DeliveredEntryWriter entries = new DeliveredEntryWriter(outcome.deliveries(), form);
        RespBuffer encoded =
                reply.encode(out -> entries.write(round.groups(), take.group(), reply, out));
        if (entries.count() == 0) {
            encoded.release();
            return false;
        }
        receiver.accept(new Delivered(encoded));
        return true;
    }

    @Override
    public void reply(CallBatch round) throws IOException {
        StreamGroup group = round.groups().group(take.group());
        if (group == null) {
            fail(
                    AbstractStreamGroupCommand.noGroup(source.stream(), take.group()).errorReply()
                            + " in XREADGROUP with GROUP option");
            return;
        }
        if (mode == Mode.READ && isOverLimit(round) && round.hasEntryFor(take)) {
            fail(
                    ("OOM group '%s' of '%s' has %d pending entries, and limits.memory_bytes allows"
                                    + " %d: acknowledge entries with XACK to receive new entries")
                            .formatted(
                                    take.group(),
                                    source.stream(),
                                    group.pending().size(),
                                    round.groups().maxPending()));
            return;
        }
        round.groups().onPoll(take.group(), take.consumer(), round.nowMillis());
        receiver.accept(
                mode == Mode.READ
                        ? Result.NOTHING
                        : new Probed(
                                firstEntryBytes(round, group),
                                !group.consumers().containsKey(take.consumer())));
    }

    @Override
    public void fail(String error) {
        receiver.accept(new Failed(error));
    }
}
