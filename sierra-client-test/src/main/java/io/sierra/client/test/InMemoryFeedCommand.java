package io.sierra.client.test;

import io.sierra.client.test.InMemoryEventStore.CommandException;
import io.sierra.protocol.consumer.EventHash;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreamKind.Reader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Executes {@code EFEED}, which reads all partitions as one time-ordered feed, in the in-memory
 * test store. Supports the options that the Java client sends. Partitions are merged in the order
 * of the appends, which is a server's order for events without a {@code TIMESTAMP}.
 */
final class InMemoryFeedCommand {
    private static final int PAGE_EVENTS = 1000;

    private final InMemoryEventStore store;
    private final FeedToken token;
    private final List<InMemoryEvent> page = new ArrayList<>();
    private final InMemoryConsumerView view;
    private boolean isDryRun;
    private long blockMillis;
    private boolean isCaughtUp;
    private boolean hasExpired;

    InMemoryFeedCommand(ArgumentParser words, InMemoryEventStore store) throws CommandException {
        this.store = store;
        byte[] after = {};
        view = new InMemoryConsumerView(store);
        while (words.hasNext()) {
            if (words.skipIf("AFTER")) {
                after = words.bytes("token after AFTER");
            } else if (words.skipIf("DRYRUN")) {
                isDryRun = true;
            } else if (words.skipIf("BLOCK")) {
                blockMillis = words.number("number after BLOCK");
            } else if (words.skipIf("NAME")) {
                words.next("text after NAME");
            } else if (!view.parseOption(words)) {
                throw words.unexpected("an option of the feed or end of input");
            }
        }

        int filterHash =
                FeedToken.filterHashOf(
                        view.names().stream().map(InMemoryFeedCommand::utf8).toList(),
                        view.prefixes().hashedBytes());
        try {
            token =
                    after.length == 0
                            ? FeedToken.atStart(filterHash, store.partitionCount())
                            : FeedToken.decode(after);
        } catch (IllegalArgumentException e) {
            throw new CommandException("INVALIDARG the token " + e.getMessage());
        }
        if (token.filterHash() != filterHash) {
            throw new CommandException("INVALIDARG the token belongs to another filter");
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Writes one page. Blocks the calling thread, which must not be the store's. */
    void answer(ReplyBuilder out) throws CommandException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(blockMillis);
        Future<Void> nextAppend = store.call(this::read);
        while (page.isEmpty() && await(nextAppend, deadline)) {
            nextAppend = store.call(this::read);
        }
        out.map(4).simple("events").array(page.size());
        page.forEach(event -> event.writeTo(out));
        out.simple("token").bulk(token.encode());
        out.simple("caught_up").bool(isCaughtUp).simple("expired").bool(hasExpired);
    }

    private static boolean await(Future<Void> nextAppend, long deadline) {
        try {
            nextAppend.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
            return System.nanoTime() - deadline < 0;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (TimeoutException | ExecutionException e) {
            return false;
        }
    }

    /** Fills the page, and returns a future for the next append. */
    private Future<Void> read() throws CommandException {
        requireHistory();
        Queue<InMemoryEvent> heads = new PriorityQueue<>(Comparator.comparingLong(store::rankOf));
        for (int partition = 0; partition < store.partitionCount(); partition++) {
            addHead(partition, heads);
        }
        while (!heads.isEmpty() && page.size() < PAGE_EVENTS) {
            String gap = view.gapAt(heads.element());
            if (gap != null && page.isEmpty()) {
                throw new CommandException(gap);
            } else if (gap != null) {
                break;
            }
            InMemoryEvent event = heads.remove();
            boolean isHidden = view.isHidden(event);
            if (!isHidden && !isDryRun && isSelected(event)) {
                page.add(event);
            }
            hasExpired |= isHidden;
            token.next()[event.partition()] = event.sequence() + 1;
            token.hashes()[event.partition()] = isHidden ? EventHash.UNKNOWN : hashOf(event);
            addHead(event.partition(), heads);
        }
        isCaughtUp = heads.isEmpty();
        return store.nextAppend();
    }

    private void requireHistory() throws CommandException {
        boolean isIntact = token.partitionCount() == store.partitionCount();
        for (int partition = 0; isIntact && partition < store.partitionCount(); partition++) {
            InMemoryEventLog log = store.partition(partition);
            InMemoryEvent last = log.at(token.next()[partition] - 1);
            int hash = token.hashes()[partition];
            isIntact =
                    token.next()[partition] <= log.end()
                            && (last == null || hash == EventHash.UNKNOWN || hash == hashOf(last));
        }
        if (!isIntact) {
            throw new CommandException(
                    "DIVERGED the store does not have the events that the token has passed");
        }
    }

    private void addHead(int partition, Queue<InMemoryEvent> heads) {
        if (token.next()[partition] < store.partition(partition).end()) {
            heads.add(view.at(partition, token.next()[partition]));
        }
    }

    private boolean isSelected(InMemoryEvent event) {
        String stream = event.stream();
        return view.selects(event)
                && (!Reader.FEED.omits(SystemStreamKind.ofReserved(stream))
                        || view.prefixes().each().stream()
                                .anyMatch(prefix ->
                                        stream.startsWith(prefix) && Reader.FEED.omits(prefix)));
    }

    private static int hashOf(InMemoryEvent event) {
        return EventHash.of(
                event.id().getMostSignificantBits(),
                event.id().getLeastSignificantBits(),
                event.timestampMillis());
    }
}
