package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.crash.WorkerDeliveryJournal.LineType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group worker that uses plain Redis commands. It drops or nacks some entries, rereads
 * its pending entries after each reconnect, and claims other workers' entries early, so two workers
 * often hold the same entry.
 */
final class RawCommandWorker {
    private static final int MAX_COUNT = 8;
    private static final int BLOCK_MILLIS = 300;
    private static final int RETRY_DELAY_MILLIS = 100;

    /** One in this many entries is dropped without an ack, and one in this many is nacked. */
    private static final int FAULT_ODDS = 25;

    private final String name;
    private final String group;
    private final FailoverClient client;
    private final WorkerDeliveryJournal journal;
    private final SplittableRandom random;

    RawCommandWorker(
            String name,
            String group,
            FailoverClient client,
            WorkerDeliveryJournal journal,
            SplittableRandom random) {
        this.name = name;
        this.group = group;
        this.client = client;
        this.journal = journal;
        this.random = random;
    }

    /** Processes entries until the process is killed. */
    void run() throws InterruptedException {
        long connection = -1;
        while (true) {
            journal.asks(name);
            if (connection != client.connections()) {
                connection = client.connections();
                read(LineType.GETS, "0");
            } else if (random.nextInt(4) == 0) {
                claim(
                        ConsumerGroupScenario.STREAMS.get(
                                random.nextInt(ConsumerGroupScenario.STREAMS.size())));
            } else {
                read(LineType.GETS_NEW, ">");
            }
        }
    }

    private void read(LineType step, String id) throws InterruptedException {
        List<Object> words = new ArrayList<>(List.of("XREADGROUP", "GROUP", group, name));
        words.addAll(
                List.of("COUNT", 1 + random.nextInt(MAX_COUNT), "BLOCK", BLOCK_MILLIS, "STREAMS"));
        words.addAll(ConsumerGroupScenario.STREAMS);
        words.addAll(Collections.nCopies(ConsumerGroupScenario.STREAMS.size(), id));
        if (call(words.toArray()) instanceof RespValue.Dictionary streams) {
            for (Map.Entry<String, RespValue> stream : streams.entries().entrySet()) {
                handle(step, stream.getKey(), stream.getValue());
            }
        }
    }

    private void claim(String stream) throws InterruptedException {
        int idleMillis = random.nextInt(4) == 0 ? 0 : ConsumerGroupScenario.CLAIM_MILLIS;
        if (call("XAUTOCLAIM", stream, group, name, idleMillis, "0", "COUNT", MAX_COUNT)
                instanceof RespValue.Array reply) {
            handle(LineType.GETS, stream, reply.elements().get(1));
        }
    }

    private void handle(LineType step, String stream, RespValue entries)
            throws InterruptedException {
        List<String> ids =
                ConsumerGroupScenario.elementsOf(entries).stream()
                        .map(RawCommandWorker::idOf)
                        .toList();
        ids.forEach(id -> journalStep(step, stream, id));
        for (String id : ids) {
            int dice = random.nextInt(FAULT_ODDS);
            if (dice == 0) {
                var _ = call("XNACK", stream, group, "FAIL", "IDS", 1, id);
            } else if (dice > 1 && group.equals(ConsumerGroupScenario.PLAIN)) {
                acknowledge(stream, id);
            } else if (dice > 1) {
                commit(stream, id);
            }
        }
    }

    private static String idOf(RespValue entry) {
        String id = ConsumerGroupScenario.elementsOf(entry).getFirst().toString();
        require(
                ConsumerGroupScenario.numberIn(entry) == versionOf(id),
                "another entry's fields: %s",
                entry);
        return id;
    }

    private static long versionOf(String id) {
        return Long.parseLong(id.substring(id.indexOf('-') + 1));
    }

    private void acknowledge(String stream, String id) throws InterruptedException {
        if (call("XACK", stream, group, id) instanceof RespValue.Int count) {
            journalStep(
                    count.value() == 1 ? LineType.ACKNOWLEDGED_FIRST : LineType.ACKNOWLEDGED,
                    stream,
                    id);
        }
    }

    /** Stores a result and its XACK atomically; only even versions also deduplicate with IDMP. */
    private void commit(String stream, String id) throws InterruptedException {
        long version = versionOf(id);
        List<Object> add =
                new ArrayList<>(List.of("XADD", ConsumerGroupScenario.resultsOf(stream, group)));
        add.addAll(version % 2 == 0 ? List.of("IDMP", group, id) : List.of());
        add.addAll(List.of("*", ConsumerGroupScenario.FIELD, version));
        List<RespValue> replies = new ArrayList<>();
        client.callAll(
                List.of(
                        new Object[] {"MULTI"},
                        add.toArray(),
                        new Object[] {"XACK", stream, group, id},
                        new Object[] {"EXEC"}),
                (_, reply) -> replies.add(reply));
        for (RespValue reply : replies) {
            if (reply instanceof RespValue.Array
                    || (reply instanceof RespValue.Failed failed
                            && failed.message().startsWith("EXECABORT IDCONFLICT"))) {
                journalStep(LineType.ACKNOWLEDGED, stream, id);
            } else if (reply instanceof RespValue.Failed failed) {
                backOff(failed);
                return;
            }
        }
    }

    private @Nullable RespValue call(Object... words) throws InterruptedException {
        RespValue reply = client.call(words);
        if (reply instanceof RespValue.Failed failed) {
            backOff(failed);
        }
        return reply;
    }

    private void backOff(RespValue.Failed rejection) throws InterruptedException {
        ConsumerGroupScenario.requireTransient(rejection);
        TimeUnit.MILLISECONDS.sleep(RETRY_DELAY_MILLIS);
    }

    private void journalStep(LineType step, String stream, String id) {
        journal.note(step, name, stream, group, versionOf(id));
    }
}
