package io.sierra.kafka;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.connect.errors.ConnectException;

/** A reply of {@code EFEED}. */
record FeedPage(List<FeedEvent> events, String token, boolean isCaughtUp, boolean skipsExpired) {
    private static final RespValue TRUE = new RespValue.Bool(true);

    static FeedPage parse(RespValue reply) {
        try {
            RespValue.Dictionary page = reply.asDictionary();
            List<FeedEvent> events = new ArrayList<>();
            for (RespValue event : elementsOf(page.get("events"))) {
                events.add(FeedEvent.parse(elementsOf(event)));
            }
            return new FeedPage(
                    events,
                    page.text("token"),
                    page.get("caught_up").equals(TRUE),
                    page.get("expired").equals(TRUE));
        } catch (IOException e) {
            throw new ConnectException("malformed EFEED reply: " + e.getMessage(), e);
        }
    }

    private static List<RespValue> elementsOf(RespValue value) throws IOException {
        if (value instanceof RespValue.Array array) {
            return array.elements();
        }
        throw RespValue.unexpected(value);
    }
}
