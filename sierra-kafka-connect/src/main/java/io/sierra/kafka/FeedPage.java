package io.sierra.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.consumer.FeedToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * One page of events from the store's feed ({@code EFEED}), with the token from which the next page
 * continues.
 */
public record FeedPage(
        List<FeedEvent> events, FeedToken token, boolean isCaughtUp, boolean skipsExpired) {
    private static final RespValue TRUE = new RespValue.Bool(true);

    /** A half-open range of sequences that a page passes without returning an event. */
    record Gap(int partition, long start, long end) {}

    static FeedPage parse(RespValue reply) {
        try {
            RespValue.Dictionary page = reply.asDictionary();
            return new FeedPage(
                    eventsOf(page),
                    FeedToken.decode(page.text("token").getBytes(UTF_8)),
                    page.get("caught_up").equals(TRUE),
                    page.get("expired").equals(TRUE));
        } catch (IOException e) {
            throw new ConnectException("malformed EFEED reply: " + e.getMessage(), e);
        }
    }

    /** Parses the events in a reply of {@code EFEED} or {@code ESCAN}. */
    static List<FeedEvent> eventsOf(RespValue reply) {
        try {
            List<FeedEvent> events = new ArrayList<>();
            for (RespValue event : elementsOf(reply.asDictionary().get("events"))) {
                events.add(FeedEvent.parse(elementsOf(event)));
            }
            return events;
        } catch (IOException e) {
            throw new ConnectException("malformed events in a reply: " + e.getMessage(), e);
        }
    }

    /** Returns the gaps of this page, in ascending order within each partition. */
    List<Gap> gapsAfter(FeedToken start) {
        long[] next = start.next().clone();
        List<Gap> gaps = new ArrayList<>();
        for (FeedEvent event : events) {
            gaps.add(new Gap(event.partition(), next[event.partition()], event.sequence()));
            next[event.partition()] = event.sequence() + 1;
        }
        for (int id = 0; id < next.length; id++) {
            gaps.add(new Gap(id, next[id], token.next()[id]));
        }
        gaps.removeIf(gap -> gap.start() == gap.end());
        return gaps;
    }

    private static List<RespValue> elementsOf(RespValue value) throws IOException {
        if (value instanceof RespValue.Array array) {
            return array.elements();
        }
        throw RespValue.unexpected(value);
    }
}
