package io.sierra.server.e2e;

import io.sierra.server.testing.RespReply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;

/** Generates one client's appends and records the replies. Not thread-safe. */
final class AppendLedger {
    private static final int STREAMS = 3;
    private static final int LONGEST_PAYLOAD = 400;

    private final int client;
    private final String key;
    private final Random random;
    private final List<SentAppend> unanswered = new ArrayList<>();
    private final List<SentAppend> answered = new ArrayList<>();

    AppendLedger(int client, long seed) {
        this.client = client;
        this.random = new Random(seed);
        this.key = new UUID(seed, client).toString();
    }

    /** Returns the partition key that all of this client's streams share. */
    String key() {
        return key;
    }

    List<String> streams() {
        List<String> streams = new ArrayList<>();
        for (int i = 0; i < STREAMS; i++) {
            streams.add("client-" + client + "-" + i);
        }
        return streams;
    }

    /** Creates the next append: usually one event, occasionally three. */
    SentAppend next() {
        boolean many = random.nextInt(5) == 0;
        List<String> words = new ArrayList<>();
        words.add(many ? "EMAPPEND" : "EAPPEND");
        if (many) {
            words.add(key);
        }
        Map<String, String> events = new HashMap<>();
        for (int i = 0; i < (many ? STREAMS : 1); i++) {
            String stream = streams().get(many ? i : random.nextInt(STREAMS));
            String id = new UUID(random.nextLong(), random.nextLong()).toString();
            events.put(id, stream);
            words.addAll(List.of(stream, "E", "EVENT_ID", id, "PAYLOAD", payload()));
            if (!many) {
                words.addAll(List.of("PARTITION_KEY", key));
            }
        }
        SentAppend sent = new SentAppend(words.toArray(new String[0]), events);
        unanswered.add(sent);
        return sent;
    }

    /** Records the reply to the oldest unanswered append. */
    void onReply(RespReply reply) {
        if (reply.isError()) {
            throw new AssertionError(reply.text());
        }
        answered.add(unanswered.removeFirst());
    }

    List<SentAppend> unanswered() {
        return List.copyOf(unanswered);
    }

    List<SentAppend> answered() {
        return List.copyOf(answered);
    }

    private String payload() {
        return Integer.toString(random.nextInt(10)).repeat(random.nextInt(LONGEST_PAYLOAD));
    }

    /**
     * An append.
     *
     * @param words the command
     * @param events stream by event id
     */
    record SentAppend(String[] words, Map<String, String> events) {}
}
