package io.sierra.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.consumer.FeedToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * One page of events from the store's feed ({@code EFEED}), with the token from which the next page
 * continues.
 *
 * @param startMillis the consumer's start in the token's suffix; 0 if the token has no suffix
 */
public record FeedPage(
        List<FeedEvent> events, FeedToken token, long startMillis, boolean isCaughtUp) {
    private static final RespValue TRUE = new RespValue.Bool(true);

    static FeedPage parse(RespValue reply) {
        try {
            RespValue.Dictionary page = reply.asDictionary();
            List<FeedEvent> events = new ArrayList<>();
            for (RespValue event : elementsOf(page.get("events"))) {
                events.add(FeedEvent.parse(elementsOf(event)));
            }
            String[] tokenAndStart = page.text("token").split("@", 2);
            return new FeedPage(
                    events,
                    FeedToken.decode(tokenAndStart[0].getBytes(UTF_8)),
                    tokenAndStart.length == 1 ? 0 : Long.parseLong(tokenAndStart[1]),
                    page.get("caught_up").equals(TRUE));
        } catch (IOException e) {
            throw new ConnectException("malformed EFEED reply: " + e.getMessage(), e);
        }
    }

    /** Returns true if this page passes a sequence without returning its event. */
    boolean skipsSequencesAfter(FeedToken start) {
        long[] next = start.next().clone();
        for (FeedEvent event : events) {
            next[event.partition()]++;
        }
        return !Arrays.equals(next, token.next());
    }

    static List<RespValue> elementsOf(RespValue value) throws IOException {
        if (value instanceof RespValue.Array array) {
            return array.elements();
        }
        throw RespValue.unexpected(value);
    }
}
