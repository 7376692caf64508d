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

/** The part of an {@code XREADGROUP} that reads one stream. Runs on that stream's thread. */
final class StreamReadCall implements GroupCall {
    private final ReadGroupArguments args;
    private final ReadGroupArguments.StreamSource source;
    private final GroupRequest.Take take;
    private final boolean isProbe;
    private final GroupCallReply reply;
    private final Consumer<Result> receiver;

    /** The result for one stream; {@code entries} is the encoded array of deliveries, if any. */
    record Result(boolean hasEntries, @Nullable Frames entries, @Nullable String error) {
        static final Result NOTHING = new Result(false, null, null);
    }

    /** Creates the call. A probe only checks whether entries are available. */
    StreamReadCall(
            ReadGroupArguments args,
            ReadGroupArguments.StreamSource source,
            long pageBytes,
            boolean isProbe,
            GroupCallReply reply,
            Consumer<Result> receiver) {
        this.args = args;
        this.source = source;
        this.take = args.take(pageBytes);
        this.isProbe = isProbe;
        this.reply = reply;
        this.receiver = receiver;
    }

    Waiter asWaiter(CompletableFuture<Boolean> ticket) {
        return new Waiter(take, this, ticket);
    }

    @Override
    public boolean needsLatest() {
        return source.after() != null;
    }

    @Override
    public @Nullable GroupRequest plan(Round round) throws IOException {
        StreamGroup group = round.groups().group(args.group());
        if (group == null) {
            return null;
        }
        GroupRequest request = isProbe || isOverLimit(round) ? null : requestFor(round, group);
        return request != null || group.consumers().containsKey(args.consumer())
                ? request
                : new GroupRequest.AddConsumer(args.group(), args.consumer());
    }

    private boolean isOverLimit(Round round) {
        return source.after() == null && round.isOverLimit(take);
    }

    /** Returns the request that delivers entries, or null if no entries are available. */
    private @Nullable GroupRequest requestFor(Round round, StreamGroup group) throws IOException {
        EntryId after = source.after();
        if (after == null) {
            return round.hasEntryFor(take) ? take : null;
        }
        StoredGroups groups = round.groups();
        long first =
                new PendingRangeBound(after, /* isExclusive= */ true)
                        .first(groups.stream(), group.pending());
        boolean hasEntries =
                group.pending().of(args.consumer()).tailMap(first, true).values().stream()
                        .anyMatch(pending -> !(pending.isSetAside() && groups.setsAside()));
        return hasEntries
                ? new GroupRequest.ReadAgain(args.group(), args.consumer(), take.limit(), first)
                : null;
    }

    @Override
    public boolean answer(Round round, Outcome outcome) throws IOException {
        if (outcome.deliveries().isEmpty()) {
            return false; // other consumers took the entries, but there may be more
        }
        DeliveredEntryWriter.Form form =
                source.after() != null
                        ? DeliveredEntryWriter.Form.HISTORY
                        : args.minIdleMillis() == GroupRequest.NONE
                                ? DeliveredEntryWriter.Form.ENTRY
                                : DeliveredEntryWriter.Form.WITH_DELIVERY_INFO;
        DeliveredEntryWriter entries = new DeliveredEntryWriter(outcome.deliveries(), form);
        Frames encoded =
                reply.encode(out -> entries.write(round.groups(), args.group(), reply, out));
        if (entries.count() == 0) {
            encoded.release();
            return false;
        }
        receiver.accept(new Result(/* hasEntries= */ true, encoded, /* error= */ null));
        return true;
    }

    @Override
    public void answer(Round round) throws IOException {
        StreamGroup group = round.groups().group(args.group());
        if (group == null) {
            fail(
                    WorkerCommand.noGroup(source.stream(), args.group()).text()
                            + " in XREADGROUP with GROUP option");
            return;
        }
        if (!isProbe && isOverLimit(round) && round.hasEntryFor(take)) {
            fail(
                    ("OOM group '%s' of '%s' has %d pending entries, and limits.memory_bytes allows"
                                    + " %d: acknowledge entries with XACK to receive new entries")
                            .formatted(
                                    args.group(),
                                    source.stream(),
                                    group.pending().size(),
                                    round.groups().maxPending()));
            return;
        }
        round.groups().onPoll(args.group(), args.consumer(), round.nowMillis());
        receiver.accept(
                new Result(
                        isProbe && requestFor(round, group) != null,
                        /* entries= */ null,
                        /* error= */ null));
    }

    @Override
    public void fail(String error) {
        receiver.accept(new Result(/* hasEntries= */ false, /* entries= */ null, error));
    }
}
