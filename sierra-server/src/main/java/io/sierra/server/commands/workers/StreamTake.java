package io.sierra.server.commands.workers;

import io.sierra.server.commands.keys.EntryId;
import io.sierra.server.resp.Frames;
import io.sierra.server.streams.GroupCall;
import io.sierra.server.streams.GroupRequest;
import io.sierra.server.streams.Outcome;
import io.sierra.server.streams.Round;
import io.sierra.server.streams.StoredGroups;
import io.sierra.server.streams.StreamGroup;
import io.sierra.server.streams.Waiter;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The part of an {@code XREADGROUP} that concerns one stream, on the thread of that stream. */
final class StreamTake implements GroupCall {
    private final ReadWish wish;
    private final ReadWish.Source source;
    private final GroupRequest.Take take;
    private final boolean isLook;
    private final CallReply reply;
    private final Consumer<Result> receiver;

    /**
     * What a stream has.
     *
     * @param entries the array of those that were taken; null if none were
     */
    record Result(boolean hasSome, @Nullable Frames entries, @Nullable String error) {
        static final Result NOTHING = new Result(false, null, null);
    }

    /**
     * A part that has not begun.
     *
     * @param isLook whether it only finds out if there is something to take
     */
    StreamTake(
            ReadWish wish,
            ReadWish.Source source,
            long pageBytes,
            boolean isLook,
            CallReply reply,
            Consumer<Result> receiver) {
        this.wish = wish;
        this.source = source;
        this.take = wish.take(pageBytes);
        this.isLook = isLook;
        this.reply = reply;
        this.receiver = receiver;
    }

    /** This part as a worker who waits. */
    Waiter asWaiter(CompletableFuture<Boolean> ticket) {
        return new Waiter(take, this, ticket);
    }

    @Override
    public boolean needsLatest() {
        return source.after() != null;
    }

    @Override
    public @Nullable GroupRequest plan(Round round) throws IOException {
        StreamGroup group = round.groups().group(wish.group());
        if (group == null) {
            return null;
        }
        GroupRequest request = isLook || isOverLimit(round) ? null : requestFor(round, group);
        return request != null || group.consumers().containsKey(wish.consumer())
                ? request
                : new GroupRequest.AddConsumer(wish.group(), wish.consumer());
    }

    private boolean isOverLimit(Round round) {
        return source.after() == null && round.isOverLimit(take);
    }

    /** The request that gets entries; null if there are none. */
    private @Nullable GroupRequest requestFor(Round round, StreamGroup group) throws IOException {
        EntryId after = source.after();
        if (after == null) {
            return round.hasEntryFor(take) ? take : null;
        }
        StoredGroups groups = round.groups();
        long first =
                new Bound(after, /* isExclusive= */ true).first(groups.stream(), group.pending());
        boolean hasSome =
                group.pending().of(wish.consumer()).tailMap(first, true).values().stream()
                        .anyMatch(pending -> !(pending.isSetAside() && groups.setsAside()));
        return hasSome
                ? new GroupRequest.ReadAgain(wish.group(), wish.consumer(), take.limit(), first)
                : null;
    }

    @Override
    public boolean answer(Round round, Outcome outcome) throws IOException {
        if (outcome.deliveries().isEmpty()) {
            return false; // others were faster, but there may be more
        }
        DeliveredEntries.Form form =
                source.after() != null
                        ? DeliveredEntries.Form.HISTORY
                        : wish.minIdleMillis() == GroupRequest.NONE
                                ? DeliveredEntries.Form.ENTRY
                                : DeliveredEntries.Form.WITH_PAST;
        DeliveredEntries entries = new DeliveredEntries(outcome.deliveries(), form);
        Frames encoded =
                reply.encode(out -> entries.write(round.groups(), wish.group(), reply, out));
        if (entries.count() == 0) {
            encoded.release();
            return false;
        }
        receiver.accept(new Result(/* hasSome= */ true, encoded, /* error= */ null));
        return true;
    }

    @Override
    public void answer(Round round) throws IOException {
        StreamGroup group = round.groups().group(wish.group());
        if (group == null) {
            fail(
                    WorkerCommand.noGroup(source.stream(), wish.group()).text()
                            + " in XREADGROUP with GROUP option");
            return;
        }
        if (!isLook && isOverLimit(round) && round.hasEntryFor(take)) {
            fail(
                    ("OOM group '%s' of '%s' has %d pending entries, and limits.memory_bytes allows"
                                    + " %d: acknowledge entries with XACK to receive new entries")
                            .formatted(
                                    wish.group(),
                                    source.stream(),
                                    group.pending().size(),
                                    round.groups().maxPending()));
            return;
        }
        round.groups().onPoll(wish.group(), wish.consumer(), round.nowMillis());
        receiver.accept(
                new Result(
                        isLook && requestFor(round, group) != null,
                        /* entries= */ null,
                        /* error= */ null));
    }

    @Override
    public void fail(String error) {
        receiver.accept(new Result(/* hasSome= */ false, /* entries= */ null, error));
    }
}
