package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The events that a store must have across restores, and consumers with stored positions. A
 * consumer must get {@code DIVERGED} exactly if it has read a discarded event, and otherwise every
 * event once. Each event has a unique payload.
 */
final class RestoreConsumerModel {
    static final int PARTITIONS = 4;

    enum Command {
        EPREAD,
        FILTERED_EPREAD,
        EPSUB,
        EFEED
    }

    record Event(int partitionId, String payload) {}

    private final List<Consumer> consumers = new ArrayList<>();
    private List<Event> history = new ArrayList<>();
    private int appends;

    List<Event> history() {
        return List.copyOf(history);
    }

    void restore(List<Event> restored) {
        history = new ArrayList<>(restored);
    }

    void append(RespClient client, int partitionId) throws IOException {
        append(client, partitionId, /* metadataBytes= */ 1);
    }

    void append(RespClient client, int partitionId, int metadataBytes) throws IOException {
        String payload = "event-" + appends++;
        RespReply reply =
                call(
                        client,
                        "EAPPEND",
                        "s",
                        "Added",
                        "PARTITION_KEY",
                        keyOf(partitionId),
                        "PAYLOAD",
                        payload,
                        "METADATA",
                        "m".repeat(metadataBytes));
        history.add(new Event((int) reply.get("partition_id").number(), payload));
    }

    private static PartitionKey keyOf(int partitionId) {
        return LongStream.range(0, Long.MAX_VALUE)
                .mapToObj(i -> StreamId.of("key-" + i).defaultPartitionKey())
                .filter(key -> new Partitioning(PARTITIONS, 1).partitionOf(key) == partitionId)
                .findFirst()
                .orElseThrow();
    }

    /** Adds a consumer of each command and partition, and lets these read all events. */
    void addConsumers(RespClient client) throws IOException {
        for (Command command : Command.values()) {
            for (int id = 0; id < (command == Command.EFEED ? 1 : PARTITIONS); id++) {
                Consumer consumer = new Consumer(command, id, "c" + consumers.size());
                consumer.check(client);
                consumers.add(consumer);
            }
        }
    }

    /** Lets each consumer resume. Returns how many have diverged. */
    int checkAll(RespClient client) throws IOException {
        int diverged = 0;
        for (Consumer consumer : consumers) {
            diverged += consumer.check(client) ? 0 : 1;
        }
        return diverged;
    }

    void checkSome(RespClient client, RandomGenerator random) throws IOException {
        for (Consumer consumer : consumers) {
            if (random.nextBoolean()) {
                var _ = consumer.check(client);
            }
        }
    }

    /** Checks the values that would be wrong if a jump counted as events. */
    void checkCounts(RespClient client) throws IOException {
        for (int id = 0; id < PARTITIONS; id++) {
            List<RespReply> last = call(client, "EPSCAN", id, "+", "-", "COUNT", 1).events();
            RespReply sequence = call(client, "EPSEQ", id);
            assertThat(sequence.isNull() ? -1 : sequence.number())
                    .isEqualTo(last.isEmpty() ? -1 : sequenceOf(last.getFirst()));
        }
        String info = call(client, "INFO", "persistence", "partitions").text();
        assertThat(info).contains("\r\nevents:" + history.size() + "\r\n");
        for (int id = 0; id < PARTITIONS; id++) {
            assertThat(info)
                    .contains("partition_%d:events=%d\r\n".formatted(id, payloadsIn(id).size()));
        }
    }

    private List<String> payloadsIn(int partitionId) {
        return history.stream()
                .filter(event -> event.partitionId == partitionId)
                .map(Event::payload)
                .toList();
    }

    static long sequenceOf(RespReply event) {
        return event.get("partition_sequence").number();
    }

    /** Sends a command that must succeed. */
    static RespReply call(RespClient client, Object... words) throws IOException {
        RespReply reply = attempt(client, words);
        assertThat(reply.isError()).as("%s: %s", List.of(words), reply).isFalse();
        return reply;
    }

    /** Repeats a command after TRYAGAIN, as a client must while a partition changes its leader. */
    static RespReply attempt(RespClient client, Object... words) throws IOException {
        String[] command = List.of(words).stream().map(String::valueOf).toArray(String[]::new);
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        String reply;
        do {
            reply = client.call(command);
        } while (reply.startsWith("-TRYAGAIN") && System.nanoTime() - deadline < 0);
        return RespReply.parse(reply);
    }

    private final class Consumer {
        private final Command command;
        private final int partitionId;
        private final String name;
        private final List<Event> handled = new ArrayList<>();
        private long next;
        private String token = "";

        Consumer(Command command, int partitionId, String name) {
            this.command = command;
            this.partitionId = partitionId;
            this.name = name;
        }

        /** Resumes, and returns false if the consumer has diverged. */
        boolean check(RespClient client) throws IOException {
            boolean hasDiverged = !history.containsAll(handled);
            String error;
            int before;
            do {
                before = handled.size();
                error = read(client);
            } while (error == null && handled.size() > before);
            if (hasDiverged) {
                assertThat(error)
                        .as("%s at %d", command, next)
                        .matches("DIVERGED partition=\\d restored_end=\\d+ start=\\d+: .*");
                return false;
            }
            assertThat(error).as("%s", command).isNull();
            Map<Integer, List<String>> byPartition = new HashMap<>();
            for (Event event : handled) {
                byPartition
                        .computeIfAbsent(event.partitionId, _ -> new ArrayList<>())
                        .add(event.payload);
            }
            for (int id = 0; id < PARTITIONS; id++) {
                if (command == Command.EFEED || id == partitionId) {
                    assertThat(byPartition.getOrDefault(id, List.of()))
                            .as("%s", command)
                            .isEqualTo(payloadsIn(id));
                }
            }
            return true;
        }

        /** Handles the next events, or returns an error. */
        private @Nullable String read(RespClient client) throws IOException {
            return switch (command) {
                case EPREAD -> poll(client, "EPREAD", "PARTITIONS", partitionId, next);
                case FILTERED_EPREAD ->
                        poll(
                                client,
                                "EPREAD",
                                "NAMES",
                                1,
                                "Added",
                                "PARTITIONS",
                                partitionId,
                                next);
                case EPSUB -> subscribe(client);
                case EFEED -> readFeed(client);
            };
        }

        private void handle(RespReply event) {
            handled.add(
                    new Event(
                            (int) event.get("partition_id").number(), event.get("payload").text()));
            next = sequenceOf(event) + 1;
        }

        private @Nullable String poll(RespClient client, Object... words) throws IOException {
            RespReply reply = attempt(client, words);
            if (reply.isError()) {
                return reply.text();
            }
            if (command == Command.FILTERED_EPREAD) {
                RespReply page = reply.get(Integer.toString(partitionId));
                page.events().forEach(this::handle);
                next = page.get("next").number();
            } else if (!reply.isNull()) {
                reply.get(Integer.toString(partitionId)).elements().forEach(this::handle);
            }
            return null;
        }

        private @Nullable String subscribe(RespClient client) throws IOException {
            RespReply id = attempt(client, "EPSUB", partitionId, "FROM", next, "WITH", "CAUGHTUP");
            if (id.isError()) {
                return id.text();
            }
            List<RespReply> push = RespReply.read(client).elements();
            while (!push.getFirst().text().equals("caughtup")) {
                if (push.getFirst().text().equals("message")) {
                    handle(push.getLast());
                }
                push = RespReply.read(client).elements();
            }
            assertThat(lagOf(client, id.text())).isZero();
            call(client, "EUNSUB", id.text());
            return null;
        }

        private @Nullable String readFeed(RespClient client) throws IOException {
            RespReply page = attempt(client, "EFEED", "AFTER", token, "NAME", name, "COMPLETE");
            if (page.isError()) {
                return page.text();
            }
            assertThat(page.get("expired").bool()).isFalse();
            // The lag is that of the position before the page.
            assertThat(lagOf(client, name)).isEqualTo(history.size() - handled.size());
            page.events().forEach(this::handle);
            token = page.get("token").text();
            return null;
        }

        private static long lagOf(RespClient client, String idOrName) throws IOException {
            return call(client, "ESUBS").elements().stream()
                    .filter(entry ->
                            entry.elements().stream()
                                    .anyMatch(field -> field.text().equals(idOrName)))
                    .findFirst()
                    .orElseThrow()
                    .get("lag")
                    .number();
        }
    }
}
