package io.sierra.tools.transfer;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.text.TimeParser;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * An in-memory server for import and export tests. It supports HELLO, EAPPEND with deduplication
 * and expected versions, ESVER, ESLIFE, EPSEQ, ESCAN and EPSCAN, and can reject appends and drop
 * connections. It has no deadlines, groups or fractions of a millisecond.
 */
final class FakeServer implements AutoCloseable {
    private static final Partitioning PARTITIONING = new Partitioning(8, 2);

    record StoredEvent(
            UUID id,
            UUID key,
            int partition,
            long sequence,
            String stream,
            long version,
            String name,
            long timestamp,
            byte[] payload,
            byte[] metadata) {

        boolean hasContentOf(StoredEvent other) {
            return stream.equals(other.stream)
                    && name.equals(other.name)
                    && Arrays.equals(payload, other.payload)
                    && Arrays.equals(metadata, other.metadata);
        }
    }

    private final ServerSocket listener;
    private final Thread acceptor;
    private final List<StoredEvent> events = new ArrayList<>();
    private final List<Socket> connections = new ArrayList<>();

    /** Selects the streams whose appends are rejected with {@link #error}. */
    Predicate<String> rejectAppends = _ -> false;

    String error = "MAILBOXFULL queue of bucket 0 is full; nothing was done, try again";

    /** If true, scans fail with {@link #error}. */
    volatile boolean rejectsReads;

    /** If true, the server has local reads, and scans fail until a client sends READWRITE. */
    volatile boolean readsLocally;

    /** The number of appends before the server drops the connection; negative for never. */
    int appendsUntilCut = -1;

    FakeServer() throws IOException {
        listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        acceptor = Thread.ofVirtual().start(this::acceptAll);
    }

    HostAndPort address() {
        return new HostAndPort("127.0.0.1", listener.getLocalPort());
    }

    synchronized List<StoredEvent> events() {
        return List.copyOf(events);
    }

    private void acceptAll() {
        while (!listener.isClosed()) {
            try {
                Socket socket = listener.accept();
                synchronized (this) {
                    connections.add(socket);
                }
                Thread.ofVirtual().start(() -> serve(socket));
            } catch (IOException _) {
                return;
            }
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            RespReader reader = new RespReader(new BufferedInputStream(socket.getInputStream()));
            OutputStream out = socket.getOutputStream();
            while (reader.read() instanceof RespValue.Array(List<RespValue> arguments)) {
                ByteArrayOutputStream reply = new ByteArrayOutputStream();
                answer(arguments, reply);
                out.write(reply.toByteArray());
            }
        } catch (IOException _) {
            // The client disconnected, or the test asked to drop the connection.
        }
    }

    private synchronized void answer(List<RespValue> arguments, ByteArrayOutputStream out)
            throws IOException {
        String stream = arguments.size() > 1 ? arguments.get(1).toString() : "";
        Map<String, byte[]> options = options(arguments);
        if ((rejectsReads || readsLocally) && arguments.get(0).toString().endsWith("SCAN")) {
            text(out, "-" + error + "\r\n");
            return;
        }
        switch (arguments.get(0).toString()) {
            case "HELLO" ->
                    text(
                            out,
                            "%%2\r\n+num_partitions\r\n:8\r\n+reads\r\n+%s\r\n"
                                    .formatted(readsLocally ? "local" : "current"));
            case "READWRITE" -> {
                readsLocally = false;
                text(out, "+OK\r\n");
            }
            case "EAPPEND" -> append(stream, arguments.get(2).toString(), options, out);
            case "ESVER" ->
                    last(out, count(event -> isIn(event, stream, key(stream, options))) - 1);
            case "ESLIFE" -> life(out, count(event -> isIn(event, stream, key(stream, options))));
            case "ELATERS" -> text(out, "%2\r\n+deadlines\r\n*0\r\n+has_more\r\n#f\r\n");
            case "ESTREAMS" -> text(out, "%2\r\n+streams\r\n*0\r\n+has_more\r\n#f\r\n");
            case "XINFO" -> text(out, "*0\r\n");
            case "ECUT" -> text(out, "*0\r\n");
            case "EPSEQ" -> last(out, count(event -> event.partition == partition(stream)) - 1);
            case "ESCAN" ->
                    page(
                            arguments,
                            options,
                            events.stream()
                                    .filter(e -> isIn(e, stream, key(stream, options)))
                                    .toList(),
                            out);
            case "EPSCAN" ->
                    page(
                            arguments,
                            options,
                            events.stream().filter(e -> e.partition == partition(stream)).toList(),
                            out);
            default -> text(out, "-ERR unknown command\r\n");
        }
    }

    private void append(
            String stream, String name, Map<String, byte[]> options, ByteArrayOutputStream out)
            throws IOException {
        if (appendsUntilCut >= 0 && appendsUntilCut-- == 0) {
            appendsUntilCut = -1;
            throw new IOException("cut");
        }
        UUID key = key(stream, options);
        int partition = PARTITIONING.partitionOf(PartitionKey.of(key));
        long version = count(event -> isIn(event, stream, key));
        StoredEvent event =
                new StoredEvent(
                        UUID.fromString(string(options, "EVENT_ID", UUID.randomUUID().toString())),
                        key,
                        partition,
                        count(other -> other.partition == partition),
                        stream,
                        version,
                        name,
                        TimeParser.parseMillis(string(options, "TIMESTAMP", "77")),
                        options.getOrDefault("PAYLOAD", new byte[0]),
                        options.getOrDefault("METADATA", new byte[0]));
        for (StoredEvent stored : events) {
            if (stored.id.equals(event.id)) {
                text(
                        out,
                        stored.hasContentOf(event)
                                ? appended(stored)
                                : "-IDCONFLICT event exists with other content\r\n");
                return;
            }
        }
        if (rejectAppends.test(stream)) {
            text(out, "-" + error + "\r\n");
            return;
        }
        String expected = string(options, "EXPECTED_VERSION", "any").toLowerCase(Locale.ROOT);
        String current = version == 0 ? "empty" : Long.toString(version - 1);
        if (!expected.equals("any") && !expected.equals(current)) {
            text(out, "-WRONGVER current is " + current + " but expected " + expected + "\r\n");
            return;
        }
        events.add(event);
        text(out, appended(event));
    }

    private static String appended(StoredEvent event) {
        return "%%4\r\n+timestamp\r\n:%d\r\n+partition_id\r\n:%d\r\n+partition_sequence\r\n:%d\r\n+stream_version\r\n:%d\r\n"
                .formatted(event.timestamp, event.partition, event.sequence, event.version);
    }

    /** Replies with at most three events, to force paging. */
    private static void page(
            List<RespValue> arguments,
            Map<String, byte[]> options,
            List<StoredEvent> found,
            ByteArrayOutputStream out)
            throws IOException {
        String from = arguments.get(2).toString();
        int start =
                from.equals("+")
                        ? Math.max(0, found.size() - 1)
                        : from.equals("-") ? 0 : Math.min(found.size(), Integer.parseInt(from));
        int count = Math.min(3, Integer.parseInt(string(options, "COUNT", "100")));
        int end = Math.min(found.size(), start + count);
        text(out, "%2\r\n+has_more\r\n" + (end < found.size() ? "#t" : "#f") + "\r\n+events\r\n");
        text(out, "*" + (end - start) + "\r\n");
        for (StoredEvent event : found.subList(start, end)) {
            text(out, "%10\r\n+event_id\r\n+" + event.id + "\r\n+partition_key\r\n+" + event.key);
            text(out, "\r\n+partition_id\r\n:" + event.partition);
            text(out, "\r\n+partition_sequence\r\n:" + event.sequence);
            text(out, "\r\n+stream_version\r\n:" + event.version);
            text(out, "\r\n+timestamp\r\n:" + event.timestamp + "\r\n");
            bulk(out, "stream_id", event.stream.getBytes(StandardCharsets.UTF_8));
            bulk(out, "event_name", event.name.getBytes(StandardCharsets.UTF_8));
            bulk(out, "payload", event.payload);
            bulk(out, "metadata", event.metadata);
        }
    }

    private static void bulk(ByteArrayOutputStream out, String key, byte[] bytes)
            throws IOException {
        text(out, "+" + key + "\r\n$" + bytes.length + "\r\n");
        out.write(bytes);
        text(out, "\r\n");
    }

    private static void life(ByteArrayOutputStream out, long events) throws IOException {
        text(out, "%4\r\n+can_expire\r\n#f\r\n+begins\r\n:0\r\n+first_version\r\n");
        last(out, events == 0 ? -1 : 0);
        text(out, "+last_version\r\n");
        last(out, events - 1);
    }

    private static void last(ByteArrayOutputStream out, long last) throws IOException {
        text(out, last < 0 ? "_\r\n" : ":" + last + "\r\n");
    }

    private static void text(ByteArrayOutputStream out, String text) throws IOException {
        out.write(text.getBytes(StandardCharsets.UTF_8));
    }

    private static Map<String, byte[]> options(List<RespValue> arguments) {
        Map<String, byte[]> options = new HashMap<>();
        for (int i = arguments.getFirst().toString().equals("EAPPEND") ? 3 : 2;
                i + 1 < arguments.size();
                i += 2) {
            if (arguments.get(i + 1) instanceof RespValue.Text(byte[] bytes)) {
                options.put(arguments.get(i).toString(), bytes);
            }
        }
        return options;
    }

    private static String string(Map<String, byte[]> options, String word, String otherwise) {
        byte[] bytes = options.get(word);
        return bytes == null ? otherwise : new String(bytes, StandardCharsets.UTF_8);
    }

    private static UUID key(String stream, Map<String, byte[]> options) {
        String given = string(options, "PARTITION_KEY", "");
        return given.isEmpty()
                ? StreamId.of(stream).defaultPartitionKey().toUuid()
                : UUID.fromString(given);
    }

    private static boolean isIn(StoredEvent event, String stream, UUID key) {
        return event.stream.equals(stream) && event.key.equals(key);
    }

    private static int partition(String selector) {
        return Integer.parseInt(selector);
    }

    private long count(Predicate<StoredEvent> which) {
        return events.stream().filter(which).count();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        try {
            acceptor.join(); // the port stays open until the thread has left accept()
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        synchronized (this) {
            for (Socket connection : connections) {
                connection.close();
            }
        }
    }
}
