package io.sierra.server.commands.workers;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.keys.EntryId;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.streams.Entry;
import io.sierra.server.streams.GroupRequest;
import io.sierra.server.streams.Limit;
import io.sierra.server.streams.Outcome;
import io.sierra.server.streams.Round;
import io.sierra.server.streams.StoredGroups;
import io.sierra.server.streams.StreamGroup;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code XAUTOCLAIM <stream_id> <group> <consumer> <min-idle-ms> <start> [COUNT <n>] [JUSTID]}:
 * takes over whatever is due.
 */
public final class AutoClaimCommand extends WorkerCommand {
    private static final long DEFAULT_COUNT = 100;
    private static final String BAD_COUNT = "ERR COUNT must be > 0";

    private record Wish(
            String group,
            String consumer,
            long minIdleMillis,
            Bound start,
            Limit limit,
            boolean isJustId) {}

    @Override
    public Request parse(Words words, Client client) {
        words.requireCount();
        StreamId stream = takeStreamToChange(words, client);
        String group = takeName(words, "group");
        String consumer = takeName(words, "consumer");
        long minIdleMillis =
                Math.max(0, takeNumber(words, "ERR Invalid min-idle-time argument for XAUTOCLAIM"));
        Bound start = Bound.takeStart(words);
        long count = DEFAULT_COUNT;
        boolean isJustId = false;
        while (!words.atEnd()) {
            if (takeOption(words, "COUNT")) {
                count = takeNumber(words, BAD_COUNT);
                if (count < 1) {
                    throw new RefusedException(BAD_COUNT);
                }
            } else if (words.takeKeyword("JUSTID")) {
                isJustId = true;
            } else {
                throw new RefusedException(SYNTAX_ERROR);
            }
        }
        long pageBytes = isJustId ? Long.MAX_VALUE : client.frontEnd().options().pageBytes();
        Wish wish =
                new Wish(
                        group,
                        consumer,
                        minIdleMillis,
                        start,
                        Limit.of(count, pageBytes),
                        isJustId);
        return request(
                stream, client, CallReply.Kind.EXCLUSIVE, reply -> new AutoClaimCall(reply, wish));
    }

    private static final class AutoClaimCall extends Call {
        private final Wish wish;

        AutoClaimCall(CallReply reply, Wish wish) {
            super(reply);
            this.wish = wish;
        }

        @Override
        public @Nullable GroupRequest plan(Round round) throws IOException {
            StoredGroups groups = round.groups();
            StreamGroup group = groups.group(wish.group());
            if (group == null) {
                return null;
            }
            long first = wish.start().first(groups.stream(), group.pending());
            boolean changes =
                    !group.consumers().containsKey(wish.consumer())
                            || group.pending()
                                    .dueFrom(
                                            first,
                                            round.nowMillis(),
                                            wish.minIdleMillis(),
                                            !groups.setsAside())
                                    .iterator()
                                    .hasNext();
            return changes
                    ? new GroupRequest.AutoClaim(
                            wish.group(),
                            wish.consumer(),
                            wish.limit(),
                            first,
                            wish.minIdleMillis(),
                            /* isDelivery= */ !wish.isJustId())
                    : null;
        }

        @Override
        public boolean answer(Round round, Outcome outcome) throws IOException {
            if (!outcome.isRefused()) {
                send(round, outcome.deliveries(), outcome.cursor());
            }
            return !outcome.isRefused();
        }

        @Override
        public void answer(Round round) throws IOException {
            var _ = existing(round, wish.group());
            round.groups().onPoll(wish.group(), wish.consumer(), round.nowMillis());
            send(round, List.of(), /* cursor= */ null);
        }

        private void send(Round round, List<Outcome.Delivery> deliveries, @Nullable Entry cursor)
                throws IOException {
            DeliveredEntries entries =
                    new DeliveredEntries(
                            deliveries,
                            wish.isJustId()
                                    ? DeliveredEntries.Form.ID
                                    : DeliveredEntries.Form.ENTRY);
            reply.send(out -> {
                out.arrayHeader(3);
                out.bulk(cursor == null ? EntryId.MIN.toString() : cursor.id());
                entries.write(round.groups(), wish.group(), reply, out);
                out.arrayHeader(entries.gone().size());
                entries.gone().forEach(entry -> out.bulk(entry.id()));
            });
        }
    }
}
