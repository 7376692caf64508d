package io.sierra.client.test;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.client.test.InMemoryEventStore.Check;
import io.sierra.client.test.InMemoryEventStore.CommandException;
import io.sierra.client.test.InMemoryEventStore.NewEvent;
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

/** Executes the commands of one client connection against the in-memory test store. */
final class InMemoryConnection {
    private final InMemoryEventStore store;
    private final InMemoryReadHandler reads;
    private final RespReader in;
    private final OutputStream out;
    private final Map<String, InMemorySubscription> subscriptions = new ConcurrentHashMap<>();

    /** The transaction opened by {@code MULTI}, or null. */
    private @Nullable Transaction open;

    /** The commands queued between {@code MULTI} and {@code EXEC}, which are applied atomically. */
    private static final class Transaction {
        private final List<Check> checks = new ArrayList<>();
        private final List<ParsedAppendCommand> appends = new ArrayList<>();
        private final List<InMemoryScheduledEvent> deadlines = new ArrayList<>();
        private final List<String> cancelled = new ArrayList<>();
        private @Nullable CommandException firstError;

        private PartitionKey key() throws CommandException {
            if (!appends.isEmpty()) {
                return appends.get(0).key();
            } else if (!deadlines.isEmpty()) {
                return deadlines.get(0).key();
            } else if (!cancelled.isEmpty()) {
                return InMemoryEventStore.keyOf(cancelled.get(0), /* named= */ null);
            }
            throw new CommandException(
                    "ERR the in-memory store requires an append or a deadline before EXEC");
        }
    }

    InMemoryConnection(InMemoryEventStore store, Socket client) throws IOException {
        this.store = store;
        this.reads = new InMemoryReadHandler(store);
        this.in = new RespReader(client.getInputStream());
        this.out = client.getOutputStream();
    }

    void serve() throws IOException {
        try {
            while (in.read() instanceof RespValue.Array command) {
                ReplyBuilder reply = new ReplyBuilder();
                try {
                    answer(new ArgumentParser(command), reply);
                    send(reply);
                } catch (CommandException e) {
                    send(new ReplyBuilder().error(String.valueOf(e.getMessage())));
                }
            }
        } finally {
            subscriptions.values().forEach(InMemorySubscription::end);
        }
    }

    /** Writes a reply or a push. Thread-safe. */
    void send(ReplyBuilder reply) throws IOException {
        byte[] bytes = reply.toBytes();
        synchronized (out) {
            out.write(bytes);
        }
    }

    private void answer(ArgumentParser words, ReplyBuilder out) throws CommandException {
        String command = words.next("command").toUpperCase(Locale.ROOT);
        Transaction begun = open;
        if (begun != null && !command.equals("EXEC")) {
            try {
                queue(command, words, begun);
            } catch (CommandException e) {
                begun.firstError = e;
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
            case "HELLO" -> {
                out.map(2).bulk("num_partitions").number(store.partitionCount());
                out.bulk("time").number(store.call(store.deletions::startMillis));
            }
            case TestStore.ADVANCE -> {
                long millis = words.number("milliseconds");
                out.number(store.call(() -> store.advance(millis)));
            }
            case "PING" -> out.simple("PONG");
            case "EAPPEND", "EMAPPEND" -> {
                ParsedAppendCommand append = ParsedAppendCommand.of(command, words);
                append.answer(store.append(append.key(), append.checks(), append.events()), out);
            }
            case "EERASE" -> erase(words, out);
            case "ETRIM" -> trim(words, out);
            case "EERASED" -> reportErasures(words, out);
            case "EPSUB", "ESUB" ->
                    subscribe(InMemorySubscription.of(command, words, store, this), out);
            case "EFEED" -> new InMemoryFeedCommand(words, store).answer(out);
            case "EACK" -> {
                InMemorySubscription subscription = subscriptions.get(words.next("subscription"));
                if (subscription == null) {
                    throw new CommandException("NOTFOUND subscription not found");
                }
                subscription.acknowledge(words.number("cursor"));
                out.simple("OK");
            }
            default ->
                    store.call(() -> {
                        reads.answer(command, words, out);
                        return out;
                    });
        }
    }

    private void queue(String command, ArgumentParser words, Transaction transaction)
            throws CommandException {
        switch (command) {
            case "ELATER" -> {
                if (words.skipIf("NEVER")) {
                    transaction.cancelled.add(words.next("stream id"));
                } else {
                    transaction.deadlines.add(
                            InMemoryScheduledEvent.of(words, store.call(store::nowMillis)));
                }
            }
            case "ECHECK" -> {
                String stream = words.next("stream id");
                transaction.checks.add(new Check(stream, ParsedAppendCommand.expectedIn(words)));
            }
            case "EAPPEND", "EMAPPEND" -> {
                ParsedAppendCommand append = ParsedAppendCommand.of(command, words);
                if (!append.checks().isEmpty()) {
                    throw new CommandException(
                            "INVALIDARG IF_EXISTS is not allowed inside MULTI: use ECHECK"
                                    + " <stream_id> exists");
                }
                transaction.appends.add(append);
            }
            default ->
                    throw new CommandException(
                            "ERR "
                                    + command
                                    + " is not supported in a transaction by the in-memory store");
        }
    }

    /** Stores the events of all queued commands, if the preconditions hold. */
    private void execute(Transaction transaction, ReplyBuilder out) throws CommandException {
        List<NewEvent> events = new ArrayList<>();
        transaction.appends.forEach(append -> events.addAll(append.events()));
        try {
            if (transaction.firstError != null) {
                throw transaction.firstError;
            }
            PartitionKey key = transaction.key();
            List<InMemoryEvent> stored =
                    store.call(() ->
                            store.appendAlone(
                                    key,
                                    transaction.checks,
                                    events,
                                    transaction.deadlines,
                                    transaction.cancelled));
            out.array(
                    transaction.checks.size()
                            + transaction.appends.size()
                            + transaction.deadlines.size()
                            + transaction.cancelled.size());
            transaction.checks.forEach(check -> out.simple("OK"));
            int next = 0;
            for (ParsedAppendCommand append : transaction.appends) {
                int end = next + append.events().size();
                append.answer(stored.subList(next, end), out);
                next = end;
            }
            transaction.deadlines.forEach(deadline -> out.simple("OK")); // the client skips these
            transaction.cancelled.forEach(stream -> out.simple("OK"));
        } catch (CommandException e) {
            throw new CommandException("EXECABORT " + e.getMessage());
        }
    }

    private void subscribe(InMemorySubscription subscription, ReplyBuilder out) {
        subscriptions.put(subscription.id(), subscription);
        out.simple(subscription.id());
        subscription.start();
    }

    /** Executes {@code EERASE stream start end [PARTITION_KEY uuid] [EVENT_ID uuid]}. */
    private void erase(ArgumentParser words, ReplyBuilder out) throws CommandException {
        String stream = words.next("stream id");
        long first = words.skipIf("-") ? 0 : words.number("first version (- or number)");
        long last = words.skipIf("+") ? Long.MAX_VALUE : words.number("last version (+ or number)");
        InMemoryEraser eraser =
                new InMemoryEraser(store, stream, first, last, words.contains("EVENT_ID"));
        boolean isExplicitKey = words.isNext("PARTITION_KEY");
        delete(
                stream,
                words,
                out,
                /* isTrim= */ false,
                (key, id) -> eraser.erase(key, isExplicitKey, id));
    }

    /** Executes {@code EERASED [stream]}. */
    private void reportErasures(ArgumentParser words, ReplyBuilder out) throws CommandException {
        String stream = words.hasNext() ? words.next("stream") : null;
        long waiting = store.call(() -> store.pendingErasures(stream));
        out.array(1).map(stream == null ? 5 : 6);
        out.simple("node").number(0).simple("waiting").number(waiting);
        out.simple("segments_left").number(0).simple("oldest").nothing();
        out.simple("waits_for").bulk("");
        if (stream != null) {
            boolean remain = store.call(() -> store.hasReadableSnapshots(stream));
            out.simple("snapshots_remain").number(remain ? 1 : 0);
        }
    }

    /** Executes {@code ETRIM stream KEEP n|BEFORE version|ALL [options]}. */
    private void trim(ArgumentParser words, ReplyBuilder out) throws CommandException {
        String stream = words.next("stream id");
        Deletion deletion;
        if (words.skipIf("ALL")) {
            deletion =
                    (key, id) ->
                            store.trim(
                                    stream,
                                    key,
                                    store.log(stream, key).end(),
                                    /* isAll= */ true,
                                    id);
        } else if (words.skipIf("BEFORE")) {
            long version = words.number("version after BEFORE");
            deletion = (key, id) -> store.trim(stream, key, version, /* isAll= */ false, id);
        } else if (words.skipIf("KEEP")) {
            long keep = words.number("number after KEEP");
            deletion =
                    (key, id) ->
                            store.trim(
                                    stream,
                                    key,
                                    store.log(stream, key).end() - keep,
                                    /* isAll= */ false,
                                    id);
        } else {
            throw words.unexpected("KEEP, BEFORE or ALL");
        }
        delete(stream, words, out, /* isTrim= */ true, deletion);
    }

    /** Erases or trims on the store's thread. Returns null if there is nothing to delete. */
    private interface Deletion {
        @Nullable InMemoryTombstone run(PartitionKey key, UUID id) throws CommandException;
    }

    /** Parses the options shared by erase and trim, runs the deletion, and writes the reply. */
    private void delete(
            String stream,
            ArgumentParser words,
            ReplyBuilder out,
            boolean isTrim,
            Deletion deletion)
            throws CommandException {
        PartitionKey named = words.skipIf("PARTITION_KEY") ? words.key() : null;
        UUID id = words.skipIf("EVENT_ID") ? words.uuid("event id") : UUID.randomUUID();
        var unused = isTrim && words.skipIf("FORCE"); // this store has no consumer groups
        words.requireEnd();
        PartitionKey key =
                isTrim && named == null
                        ? store.call(() -> store.keyToTrim(stream, id))
                        : InMemoryEventStore.keyOf(stream, named);
        if (InMemoryTombstone.SYSTEM_STREAMS.contains(stream)) {
            throw new CommandException(
                    "INVALIDARG stream "
                            + stream
                            + " is a system stream and cannot be erased or trimmed");
        }
        InMemoryTombstone erasure =
                store.call(() -> Optional.ofNullable(deletion.run(key, id)))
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
        out.simple("partition_id").number(erasure.tombstone().partition());
        out.simple("partition_sequence").number(erasure.tombstone().sequence());
    }
}
