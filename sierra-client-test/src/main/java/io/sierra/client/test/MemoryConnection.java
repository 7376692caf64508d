package io.sierra.client.test;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.client.test.MemoryStore.Check;
import io.sierra.client.test.MemoryStore.NewEvent;
import io.sierra.client.test.MemoryStore.Refusal;
import io.sierra.protocol.id.PartitionKey;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Executes the commands of one client connection against the in-memory store. */
final class MemoryConnection {
    private final MemoryStore store;
    private final MemoryReads reads;
    private final RespReader in;
    private final OutputStream out;
    private final Map<String, MemoryFeed> feeds = new ConcurrentHashMap<>();

    /** The transaction opened by {@code MULTI}, or null. */
    private @Nullable Transaction open;

    /** The commands queued between {@code MULTI} and {@code EXEC}, which are applied atomically. */
    private static final class Transaction {
        private final List<Check> checks = new ArrayList<>();
        private final List<MemoryAppend> appends = new ArrayList<>();
        private @Nullable Refusal refusal;
    }

    MemoryConnection(MemoryStore store, Socket client) throws IOException {
        this.store = store;
        this.reads = new MemoryReads(store);
        this.in = new RespReader(client.getInputStream());
        this.out = client.getOutputStream();
    }

    /** Serves the client until it disconnects. */
    void serve() throws IOException {
        try {
            while (in.read() instanceof RespValue.Array command) {
                RespWriter reply = new RespWriter();
                try {
                    answer(new Words(command), reply);
                    send(reply);
                } catch (Refusal e) {
                    send(new RespWriter().error(String.valueOf(e.getMessage())));
                }
            }
        } finally {
            feeds.values().forEach(MemoryFeed::end);
        }
    }

    /** Writes a reply or a push. Thread-safe. */
    void send(RespWriter reply) throws IOException {
        byte[] bytes = reply.toBytes();
        synchronized (out) {
            out.write(bytes);
        }
    }

    private void answer(Words words, RespWriter out) throws Refusal {
        String command = words.next("command").toUpperCase(Locale.ROOT);
        Transaction begun = open;
        if (begun != null && !command.equals("EXEC")) {
            try {
                queue(command, words, begun);
            } catch (Refusal e) {
                begun.refusal = e;
                throw e;
            }
            out.simple("QUEUED");
            return;
        }
        switch (command) {
            case "MULTI" -> {
                open = new Transaction();
                out.simple("OK");
            }
            case "EXEC" -> {
                open = null;
                execute(begun == null ? new Transaction() : begun, out);
            }
            case "HELLO" -> out.map(1).bulk("num_partitions").number(MemoryStore.PARTITIONS);
            case "PING" -> out.simple("PONG");
            case "EAPPEND", "EMAPPEND" -> {
                MemoryAppend append = MemoryAppend.of(command, words);
                append.answer(store.append(append.key(), append.checks(), append.events()), out);
            }
            case "EERASE" -> erase(words, out);
            case "ETRIM" -> trim(words, out);
            case "EERASED" -> {
                String stream = words.hasNext() ? words.next("stream") : null;
                long waiting = store.ask(() -> store.waitingErasures(stream));
                out.array(1).map(5).simple("node").number(0).simple("waiting").number(waiting);
                out.simple("segments_left").number(0).simple("oldest").nothing();
                out.simple("waits_for").bulk("");
            }
            case "EPSUB", "ESUB" -> subscribe(MemoryFeed.of(command, words, store, this), out);
            case "EACK" -> {
                MemoryFeed feed = feeds.get(words.next("subscription"));
                if (feed == null) {
                    throw new Refusal("NOTFOUND subscription not found");
                }
                feed.acknowledge(words.number("cursor"));
                out.simple("OK");
            }
            default ->
                    store.ask(() -> {
                        reads.answer(command, words, out);
                        return out;
                    });
        }
    }

    private static void queue(String command, Words words, Transaction transaction) throws Refusal {
        switch (command) {
            case "ECHECK" -> {
                String stream = words.next("stream id");
                transaction.checks.add(new Check(stream, MemoryAppend.expectedIn(words)));
            }
            case "EAPPEND", "EMAPPEND" -> {
                MemoryAppend append = MemoryAppend.of(command, words);
                if (!append.checks().isEmpty()) {
                    throw new Refusal(
                            "INVALIDARG IF_EXISTS is not allowed inside MULTI: use ECHECK"
                                    + " <stream_id> exists");
                }
                transaction.appends.add(append);
            }
            default ->
                    throw new Refusal(
                            "ERR "
                                    + command
                                    + " is not supported in a transaction by the in-memory store");
        }
    }

    /** Stores the events of all queued commands, if the preconditions hold. */
    private void execute(Transaction transaction, RespWriter out) throws Refusal {
        List<NewEvent> events = new ArrayList<>();
        transaction.appends.forEach(append -> events.addAll(append.events()));
        try {
            if (transaction.refusal != null) {
                throw transaction.refusal;
            }
            if (events.isEmpty()) {
                throw new Refusal(
                        "ERR the in-memory store requires at least one append before EXEC");
            }
            PartitionKey key = transaction.appends.get(0).key();
            List<MemoryEvent> stored = store.append(key, transaction.checks, events);
            out.array(transaction.checks.size() + transaction.appends.size());
            transaction.checks.forEach(check -> out.simple("OK"));
            int next = 0;
            for (MemoryAppend append : transaction.appends) {
                int end = next + append.events().size();
                append.answer(stored.subList(next, end), out);
                next = end;
            }
        } catch (Refusal e) {
            throw new Refusal("EXECABORT " + e.getMessage());
        }
    }

    private void subscribe(MemoryFeed feed, RespWriter out) {
        feeds.put(feed.id(), feed);
        out.simple(feed.id());
        feed.start();
    }

    /** Executes {@code EERASE stream start end [PARTITION_KEY uuid] [EVENT_ID uuid]}. */
    private void erase(Words words, RespWriter out) throws Refusal {
        String stream = words.next("stream id");
        long first = words.skipIf("-") ? 0 : words.number("first version (- or number)");
        long last = words.skipIf("+") ? Long.MAX_VALUE : words.number("last version (+ or number)");
        order(stream, words, out, (key, id) -> store.erase(stream, key, first, last, id));
    }

    /**
     * Executes {@code ETRIM stream KEEP n|BEFORE version|ALL [PARTITION_KEY ...] [EVENT_ID ...]}.
     */
    private void trim(Words words, RespWriter out) throws Refusal {
        String stream = words.next("stream id");
        if (words.skipIf("ALL")) {
            order(
                    stream,
                    words,
                    out,
                    (key, id) -> store.trim(stream, key, Long.MAX_VALUE, /* isAll= */ true, id));
        } else if (words.skipIf("BEFORE")) {
            long version = words.number("version after BEFORE");
            order(
                    stream,
                    words,
                    out,
                    (key, id) -> store.trim(stream, key, version, /* isAll= */ false, id));
        } else if (words.skipIf("KEEP")) {
            long keep = words.number("number after KEEP");
            order(
                    stream,
                    words,
                    out,
                    (key, id) ->
                            store.trim(
                                    stream,
                                    key,
                                    store.log(stream, key).end() - keep,
                                    /* isAll= */ false,
                                    id));
        } else {
            throw words.unexpected("KEEP, BEFORE or ALL");
        }
    }

    /** Erases or trims on the store's thread. Returns null if there is nothing to delete. */
    private interface Order {
        @Nullable MemoryErasure give(PartitionKey key, UUID id) throws Refusal;
    }

    /** Parses the options shared by erase and trim, runs the deletion, and writes the reply. */
    private void order(String stream, Words words, RespWriter out, Order order) throws Refusal {
        PartitionKey named = words.skipIf("PARTITION_KEY") ? words.key() : null;
        UUID id = words.skipIf("EVENT_ID") ? words.uuid("event id") : UUID.randomUUID();
        words.requireEnd();
        PartitionKey key = MemoryStore.keyOf(stream, named);
        if (MemoryErasure.OWN_STREAMS.contains(stream)) {
            throw new Refusal(
                    "INVALIDARG stream "
                            + stream
                            + " is a system stream and cannot be erased or trimmed");
        }
        MemoryErasure erasure =
                store.ask(() -> Optional.ofNullable(order.give(key, id)))
                        .filter(given -> given.firstVersion() <= given.lastVersion())
                        .orElse(null);
        out.map(erasure == null ? 2 : 7).simple("stream_id").bulk(stream);
        if (erasure == null) {
            out.simple("events").number(0);
            return;
        }
        out.simple("events").number(erasure.lastVersion() - erasure.firstVersion() + 1);
        out.simple("first_version").number(erasure.firstVersion());
        out.simple("last_version").number(erasure.lastVersion());
        out.simple("event_id").simple(id);
        out.simple("partition_id").number(erasure.order().partition());
        out.simple("partition_sequence").number(erasure.order().sequence());
    }
}
