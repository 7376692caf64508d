package io.sierra.client.internal.group;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A reply of {@code EFEED GROUP}, and the outcomes of its events, which the next poll reports. */
final class FeedPage {
    private static final int MAX_REASON_LENGTH = 256;

    private final List<StoredEvent> events;
    private final String token;

    /** For each stream that must wait, the words that return its first unhandled event. */
    private final Map<StreamKey, List<Object>> rejections = new LinkedHashMap<>();

    private final List<StoredEvent> handled = new ArrayList<>();

    /** With explicit partition keys, a stream id can exist in several partitions. */
    record StreamKey(int partition, String stream) {
        static StreamKey of(StoredEvent event) {
            return new StreamKey(event.partition(), event.stream());
        }
    }

    private FeedPage(List<StoredEvent> events, String token) {
        this.events = events;
        this.token = token;
    }

    /** Returns the page before the first poll. */
    static FeedPage none() {
        return new FeedPage(List.of(), "");
    }

    static FeedPage read(RespReader in) throws IOException {
        List<StoredEvent> events = List.of();
        String token = "";
        for (long fields = in.number(); fields > 0; fields--) {
            switch (in.text()) {
                case "events" -> events = StoredEvent.readAll(in);
                case "token" -> token = in.text();
                default -> in.skip();
            }
        }
        return new FeedPage(events, token);
    }

    List<StoredEvent> events() {
        return events;
    }

    List<StoredEvent> handled() {
        return handled;
    }

    /** Returns true if an earlier event of the same stream is rejected or released. */
    boolean mustWait(StoredEvent event) {
        return rejections.containsKey(StreamKey.of(event));
    }

    void onHandled(StoredEvent event) {
        handled.add(event);
    }

    void reject(StoredEvent event, Throwable cause) {
        String text = cause.toString();
        String reason = text.substring(0, Math.min(text.length(), MAX_REASON_LENGTH));
        rejections.put(
                StreamKey.of(event),
                List.of("REJECT", event.partition(), event.sequence(), reason));
    }

    /** Returns an event that has not begun, which does not count as a failure. */
    void release(StoredEvent event) {
        rejections.put(
                StreamKey.of(event),
                List.of("REJECT", event.partition(), event.sequence(), "", "RELEASE"));
    }

    /** Returns the words that report the outcomes. Each event must have one, or must wait. */
    List<Object> settlement() {
        List<Object> words = new ArrayList<>(List.of("ACK", token));
        rejections.values().forEach(words::addAll);
        return words;
    }
}
