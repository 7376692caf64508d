package io.sierra.client.internal.subscription;

import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.FeedToken;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Reads a subscription's events on one connection by polling the server's feed ({@code EFEED}),
 * which merges all partitions in time order.
 */
final class FeedReader {
    private static final int MAX_NAME_BYTES = 255;

    private final SubscriptionConnection link;
    private final SubscriptionCursor cursor;
    private final StalledSubscriptionDetector stalls;
    private final String name;
    private final StreamPrefixes prefixes;
    private final Runnable onCaughtUp;
    private boolean isFirstPage = true;

    /** When the reader last reported that it had caught up. */
    private long caughtUpNanos;

    /** True if no event has arrived since that report. */
    private boolean isIdle;

    /** Creates a reader that operators see in {@code ESUBS} as {@code name}, unless it is empty. */
    FeedReader(SubscriptionConnection link, String name, Runnable onCaughtUp) {
        this.onCaughtUp = onCaughtUp;
        this.link = link;
        this.cursor = link.cursor();
        this.stalls = new StalledSubscriptionDetector(cursor, link.partitions());
        this.name = acceptable(name);
        this.prefixes = SubscriptionFilter.withinLimit(cursor.scope.prefixes());
    }

    /** Shortens a name and replaces its control characters, as the server requires. */
    private static String acceptable(String name) {
        String text = name.replaceAll("\\p{Cc}", "_");
        while (Utf8.bytes(text).length > MAX_NAME_BYTES) {
            text = text.substring(text.offsetByCodePoints(0, 1));
        }
        return text;
    }

    /**
     * Delivers one page.
     *
     * @param onAccepted runs before the delivery
     * @param isClosed ends the delivery before the next event
     */
    void read(Runnable onAccepted, BooleanSupplier isClosed) throws IOException {
        link.send(command());
        RespReader in = link.server().reader();
        if (in.peek() == '-') {
            link.fail(in.error());
        }
        isFirstPage = false;
        onAccepted.run();
        readPage(in, isClosed);
        List<Object> probe = stalls.nextProbe();
        if (probe != null) {
            stalls.onReply(link.requireSuccess(link.server().call(probe.toArray())));
        }
    }

    private List<Object> command() {
        int filterHash =
                FeedToken.filterHashOf(
                        link.names().stream().map(Utf8::bytes).toList(), prefixes.hashedBytes());
        FeedToken token = FeedToken.atStart(filterHash, link.partitions().size());
        for (int partition = 0; partition < token.partitionCount(); partition++) {
            AnchoredCheckpoint checkpoint = cursor.at(partition);
            token.next()[partition] = checkpoint.position();
            token.hashes()[partition] = checkpoint.precedingHash();
        }
        List<Object> words = new ArrayList<>(List.of("EFEED", "AFTER", token.encode()));
        words.addAll(SubscriptionFilter.optionsOf(prefixes, link.names()));
        words.addAll(link.gaps().options(cursor.startMillis, /* isFeed= */ true));
        if (!name.isEmpty()) {
            words.addAll(List.of("NAME", name));
        }
        if (!isFirstPage) {
            words.addAll(List.of("BLOCK", SubscriptionConnection.HEARTBEAT_MILLIS));
        }
        return words;
    }

    /** Reads the whole page before delivering it, so that a slow handler holds no server memory. */
    private void readPage(RespReader in, BooleanSupplier isClosed) throws IOException {
        List<StoredEvent> events = List.of();
        String text = "";
        boolean isCaughtUp = false;
        for (long fields = in.number(); fields > 0; fields--) {
            switch (in.text()) {
                case "events" -> events = StoredEvent.readAll(in);
                case "token" -> text = in.text();
                case "caught_up" -> isCaughtUp = in.read().equals(new RespValue.Bool(true));
                default -> in.skip();
            }
        }
        FeedToken token;
        try {
            token = FeedToken.decode(Utf8.bytes(text));
        } catch (IllegalArgumentException e) {
            throw new ProtocolException("the token of the EFEED reply " + e.getMessage());
        }
        for (StoredEvent event : events) {
            if (isClosed.getAsBoolean()) {
                return;
            }
            link.gaps().beforeDelivery(event, link.names());
            cursor.deliver(event);
        }
        if (!events.isEmpty()) {
            isIdle = false;
            stalls.onEvent();
        }
        for (int partition = 0; partition < token.partitionCount(); partition++) {
            cursor.skipTo(
                    cursor.logOf(partition),
                    AnchoredCheckpoint.START.advance(
                            token.next()[partition], token.hashes()[partition]));
        }
        if (isCaughtUp) {
            reportCaughtUp();
        }
    }

    private void reportCaughtUp() {
        long now = System.nanoTime();
        if (!isIdle || now - caughtUpNanos >= SubscriptionConnection.CAUGHT_UP_NANOS) {
            isIdle = true;
            caughtUpNanos = now;
            onCaughtUp.run();
        }
    }
}
