package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import io.sierra.crash.WorkerJournal.Step;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A worker as one is written for Redis. It forgets some entries and gives some back, reads its own
 * again on each new connection, and claims those of others early, so two often have the same one.
 */
final class RawWorker {
    private static final int MAX_COUNT = 8;
    private static final int BLOCK_MILLIS = 300;
    private static final int REST_MILLIS = 100;

    /** One of so many entries is forgotten, and one is given back. */
    private static final int MISHAP_ODDS = 25;

    private final String name;
    private final String group;
    private final RoamingClient client;
    private final WorkerJournal journal;
    private final SplittableRandom random;

    RawWorker(
            String name,
            String group,
            RoamingClient client,
            WorkerJournal journal,
            SplittableRandom random) {
        this.name = name;
        this.group = group;
        this.client = client;
        this.journal = journal;
        this.random = random;
    }

    /** Works until the process is killed. */
    void run() throws InterruptedException {
        long connection = -1;
        while (true) {
            journal.asks(name);
            if (connection != client.connections()) {
                connection = client.connections();
                read(Step.GETS, "0");
            } else if (random.nextInt(4) == 0) {
                claim(WorkersScenario.STREAMS.get(random.nextInt(WorkersScenario.STREAMS.size())));
            } else {
                read(Step.GETS_NEW, ">");
            }
        }
    }

    private void read(Step step, String id) throws InterruptedException {
        List<Object> words = new ArrayList<>(List.of("XREADGROUP", "GROUP", group, name));
        words.addAll(
                List.of("COUNT", 1 + random.nextInt(MAX_COUNT), "BLOCK", BLOCK_MILLIS, "STREAMS"));
        words.addAll(WorkersScenario.STREAMS);
        words.addAll(Collections.nCopies(WorkersScenario.STREAMS.size(), id));
        if (call(words.toArray()) instanceof RespValue.Dictionary streams) {
            for (Map.Entry<String, RespValue> stream : streams.entries().entrySet()) {
                handle(step, stream.getKey(), stream.getValue());
            }
        }
    }

    private void claim(String stream) throws InterruptedException {
        int idleMillis = random.nextInt(4) == 0 ? 0 : WorkersScenario.CLAIM_MILLIS;
        if (call("XAUTOCLAIM", stream, group, name, idleMillis, "0", "COUNT", MAX_COUNT)
                instanceof RespValue.Array reply) {
            handle(Step.GETS, stream, reply.elements().get(1));
        }
    }

    private void handle(Step step, String stream, RespValue entries) throws InterruptedException {
        List<String> ids =
                WorkersScenario.elementsOf(entries).stream().map(RawWorker::idOf).toList();
        ids.forEach(id -> note(step, stream, id));
        for (String id : ids) {
            int fate = random.nextInt(MISHAP_ODDS);
            if (fate == 0) {
                var _ = call("XNACK", stream, group, "FAIL", "IDS", 1, id);
            } else if (fate > 1 && group.equals(WorkersScenario.PLAIN)) {
                acknowledge(stream, id);
            } else if (fate > 1) {
                commit(stream, id);
            }
        }
    }

    private static String idOf(RespValue entry) {
        String id = WorkersScenario.elementsOf(entry).getFirst().toString();
        Violation.unless(
                WorkersScenario.numberIn(entry) == versionOf(id),
                "another entry's fields: %s",
                entry);
        return id;
    }

    private static long versionOf(String id) {
        return Long.parseLong(id.substring(id.indexOf('-') + 1));
    }

    private void acknowledge(String stream, String id) throws InterruptedException {
        if (call("XACK", stream, group, id) instanceof RespValue.Int count) {
            note(count.value() == 1 ? Step.ACKNOWLEDGED_FIRST : Step.ACKNOWLEDGED, stream, id);
        }
    }

    /** Stores a result. Every other one has no id of its own, so only the XACK keeps it single. */
    private void commit(String stream, String id) throws InterruptedException {
        long version = versionOf(id);
        List<Object> add =
                new ArrayList<>(List.of("XADD", WorkersScenario.resultsOf(stream, group)));
        add.addAll(version % 2 == 0 ? List.of("IDMP", group, id) : List.of());
        add.addAll(List.of("*", WorkersScenario.FIELD, version));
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
                note(Step.ACKNOWLEDGED, stream, id);
            } else if (reply instanceof RespValue.Failed failed) {
                rest(failed);
                return;
            }
        }
    }

    private @Nullable RespValue call(Object... words) throws InterruptedException {
        RespValue reply = client.call(words);
        if (reply instanceof RespValue.Failed failed) {
            rest(failed);
        }
        return reply;
    }

    private void rest(RespValue.Failed refusal) throws InterruptedException {
        WorkersScenario.requirePassing(refusal);
        TimeUnit.MILLISECONDS.sleep(REST_MILLIS);
    }

    private void note(Step step, String stream, String id) {
        journal.note(step, name, stream, group, versionOf(id));
    }
}
