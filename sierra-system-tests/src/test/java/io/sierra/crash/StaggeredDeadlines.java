package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.testing.LoadAwareDeadline;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Deadlines that are set once, and become due one after another throughout a scenario. */
final class StaggeredDeadlines {
    private static final String PREFIX = "reminder-";
    private static final int COUNT = 60;
    private static final long INTERVAL_MILLIS = 3_000;
    private static final int TIMEOUT_SECONDS = 90;
    private static final int POLL_MILLIS = 100;

    private final Map<String, Long> dueMillis = new HashMap<>();

    void set(FailoverClient client) throws InterruptedException {
        long startMillis = System.currentTimeMillis();
        for (int i = 1; i <= COUNT; i++) {
            long due = startMillis + i * INTERVAL_MILLIS;
            client.callWithRetry(
                    List.of("ELATER", due, PREFIX + i, "Due", "EVENT_ID", UUID.randomUUID()));
            dueMillis.put(PREFIX + i, due);
        }
    }

    /** Requires that each deadline is pending with its time, or has fired once and not early. */
    void check(FailoverClient client) throws IOException, InterruptedException {
        Map<String, Long> pending = awaitNoneOverdue(client);
        for (Map.Entry<String, Long> deadline : dueMillis.entrySet()) {
            String stream = deadline.getKey();
            if (!deadline.getValue().equals(pending.get(stream))) {
                client.callWithRetry(List.of("ESVER", stream)); // waits for the latest commit
                List<Dictionary> events =
                        Replies.eventsOf(client.callWithRetry(List.of("ESCAN", stream, "-", "+")));
                require(events.size() == 1, "%s has fired %d times", stream, events.size());
                require(
                        events.getFirst().number("timestamp") >= deadline.getValue(),
                        "%s has fired early",
                        stream);
            }
        }
    }

    /** Returns the due times of the pending deadlines, by stream. */
    private static Map<String, Long> awaitNoneOverdue(FailoverClient client)
            throws IOException, InterruptedException {
        long startMillis = System.currentTimeMillis();
        LoadAwareDeadline timeout = new LoadAwareDeadline(TIMEOUT_SECONDS);
        while (true) {
            RespValue page =
                    client.callWithRetry(List.of("ELATERS", "PREFIX", PREFIX, "COUNT", COUNT));
            Map<String, Long> pending = new HashMap<>();
            for (Dictionary deadline : Replies.mapsOf(page.asDictionary().get("deadlines"))) {
                pending.put(deadline.text("stream_id"), deadline.number("due"));
            }
            if (pending.values().stream().allMatch(due -> due > startMillis)) {
                return pending;
            }
            require(
                    !timeout.isExpired(),
                    "deadlines before %d have not fired: %s",
                    startMillis,
                    pending);
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }
}
