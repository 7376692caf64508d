package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.testing.LoadAwareDeadline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** Events that fill many segments, a user, and a consumer group that has handled some events. */
final class ApplicationState {
    private static final String DOCUMENTS = "document-";
    private static final int DOCUMENT_COUNT = 160;
    private static final int DOCUMENT_BYTES = 64_000;
    private static final String INVOICES = "invoice-";
    private static final int INVOICES_PER_BATCH = 16;
    private static final String USER = "auditor";
    private static final String PASSWORD = "password-of-the-auditor";
    private static final int TIMEOUT_SECONDS = 90;

    /** Each stream has one event. */
    private final List<String> streams = new ArrayList<>();

    private Set<String> unhandledInvoices = Set.of();

    void write(FailoverClient client) throws IOException, InterruptedException {
        client.callWithRetry(
                List.of(
                        "ACL",
                        "SETUSER",
                        USER,
                        "on",
                        ">" + PASSWORD,
                        "~" + INVOICES + "*",
                        "+@read"));
        unhandledInvoices = append(client, INVOICES, INVOICES_PER_BATCH);
        handleInvoices(client);
        var _ = append(client, DOCUMENTS, DOCUMENT_COUNT);
    }

    void appendAndRead(FailoverClient client) throws IOException, InterruptedException {
        for (String stream : append(client, DOCUMENTS, /* count= */ 4)) {
            requireIntact(client, stream);
        }
        requireIntact(client, streams.getFirst());
    }

    void check(FailoverClient client) throws IOException, InterruptedException {
        for (String stream : streams) {
            requireIntact(client, stream);
        }
        handleInvoices(client);
        checkUser(client);
    }

    private Set<String> append(FailoverClient client, String prefix, int count)
            throws InterruptedException {
        Set<String> added = new HashSet<>();
        for (int i = 0; i < count; i++) {
            String stream = prefix + streams.size();
            client.callWithRetry(
                    List.of(
                            "EAPPEND",
                            stream,
                            "Created",
                            payloadOf(stream),
                            "EVENT_ID",
                            UUID.randomUUID()));
            streams.add(stream);
            added.add(stream);
        }
        return added;
    }

    private static String payloadOf(String stream) {
        return stream.startsWith(DOCUMENTS)
                ? stream.repeat(DOCUMENT_BYTES / stream.length())
                : stream;
    }

    private static void requireIntact(FailoverClient client, String stream)
            throws IOException, InterruptedException {
        client.callWithRetry(List.of("ESVER", stream)); // waits for the latest commit
        List<Dictionary> events =
                Replies.eventsOf(client.callWithRetry(List.of("ESCAN", stream, "-", "+")));
        require(events.size() == 1, "%s has %d events", stream, events.size());
        require(
                events.getFirst().text("payload").equals(payloadOf(stream)),
                "%s has another payload",
                stream);
    }

    /** Requires that the group receives exactly the unhandled invoices, and appends new ones. */
    private void handleInvoices(FailoverClient client) throws IOException, InterruptedException {
        LoadAwareDeadline deadline = new LoadAwareDeadline(TIMEOUT_SECONDS);
        Set<String> missing = new HashSet<>(unhandledInvoices);
        String token = "";
        while (!missing.isEmpty()) {
            require(!deadline.isExpired(), "the group has not received %s", missing);
            RespValue page = poll(client, token, "BLOCK", 100);
            for (Dictionary event : Replies.eventsOf(page)) {
                String stream = event.text("stream_id");
                require(
                        unhandledInvoices.contains(stream),
                        "the group has lost its checkpoint after %s",
                        stream);
                missing.remove(stream);
            }
            token = page.asDictionary().text("token");
        }
        var _ = poll(client, token, "LEAVE"); // stores the checkpoints
        unhandledInvoices = append(client, INVOICES, INVOICES_PER_BATCH);
    }

    private static RespValue poll(FailoverClient client, String token, Object... options)
            throws InterruptedException {
        List<Object> command =
                new ArrayList<>(List.of("EFEED", "GROUP", "billing", "worker", "ACK", token));
        command.addAll(List.of(options));
        command.addAll(List.of("FROM", "START", "STREAMPREFIX", INVOICES));
        return client.callWithRetry(command);
    }

    private void checkUser(FailoverClient client) throws IOException, InterruptedException {
        client.callWithRetry(List.of("AUTH", USER, PASSWORD));
        requireIntact(client, streams.getFirst());
        RespValue reply = client.call("EAPPEND", streams.getFirst(), "Changed");
        require(
                reply instanceof RespValue.Failed failed && failed.code().equals("NOPERM"),
                "the append of a read-only user returned %s",
                reply);
        client.close(); // the next command connects as the default user
    }
}
