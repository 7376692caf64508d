package io.sierra.client.internal.request;

import io.sierra.client.Appended;
import io.sierra.client.CommandId;
import io.sierra.client.ConflictException;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespKeys;
import io.sierra.client.resp.RespReader;
import io.sierra.protocol.argument.MistypedAppendCheck;
import io.sierra.protocol.argument.TimeArgument;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** An atomic append. Event ids are assigned before sending, so the server deduplicates retries. */
public final class AppendRequest {
    private static final RespKeys REPLY_KEYS =
            new RespKeys(
                    "event_id",
                    "partition_key",
                    "partition_id",
                    "partition_sequence",
                    "stream_version",
                    "timestamp",
                    "last_partition_sequence",
                    "events",
                    "leader");

    /** Stream ids that {@code EMAPPEND} would parse as an option of the preceding event. */
    private static final Pattern OPTION =
            Pattern.compile(
                    "(?i)payload|metadata|timestamp|event_id|expected_version|partition_key");

    /** Keeps the event of a deadline from being taken for one of the command's own events. */
    private static final int DEADLINE_INDEX = -1;

    private final PartitionKey key;
    private final boolean sendsKey;
    private final @Nullable CommandId command;
    private final List<Write> writes = new ArrayList<>();
    private final List<Check> checks = new ArrayList<>();

    /** The encoded {@code ELATER} command of each stream that gets a deadline. */
    private final Map<String, byte[]> deadlines = new LinkedHashMap<>();

    private @Nullable RemoteCall<Result> call;

    /** True if the stream of the first event must already have events. */
    private boolean ifExists;

    /** An event to store. A null {@code time} lets the server assign the timestamp. */
    public record Write(
            String stream,
            UUID id,
            @Nullable Instant time,
            String name,
            ExpectedVersion expected,
            byte[] payload,
            byte[] metadata) {
        Write expecting(ExpectedVersion other) {
            return new Write(stream, id, time, name, other, payload, metadata);
        }
    }

    /** The server's reply, with the stream version of each event in order. */
    public record Result(int partition, long lastSequence, List<Long> versions) {}

    /** An expected version for a stream that is not written. */
    private record Check(String stream, ExpectedVersion expected) {}

    /**
     * Creates an empty append.
     *
     * @param sendsKey whether the command must include {@code PARTITION_KEY}
     * @param command the source of the event ids; null for random ids
     */
    public AppendRequest(PartitionKey key, boolean sendsKey, @Nullable CommandId command) {
        this.key = key;
        this.sendsKey = sendsKey;
        this.command = command;
    }

    /** Returns a stream's partition key, derived from its tag even if the store ignores tags. */
    public static PartitionKey keyOf(String stream) {
        return PartitionKeyRule.TAG.keyOf(StreamId.of(stream));
    }

    public void add(
            String stream, String name, ExpectedVersion expected, byte[] payload, byte[] metadata) {
        UUID id = newId(stream, writes.size());
        add(new Write(stream, id, /* time= */ null, name, expected, payload, metadata));
    }

    private UUID newId(String stream, int index) {
        return command == null
                ? EventId.generate(
                                System.currentTimeMillis(), key.hash(), ThreadLocalRandom.current())
                        .toUuid()
                : EventIdDeriver.derive(command.id(), stream, key.hash(), index);
    }

    /** Sets the deadline of a stream. */
    public void later(String stream, String time, String name, byte[] payload, byte[] metadata) {
        UUID id = newId(stream, DEADLINE_INDEX);
        List<Object> words =
                new ArrayList<>(
                        List.of(
                                "ELATER",
                                time,
                                stream,
                                name,
                                "EVENT_ID",
                                id,
                                "PARTITION_KEY",
                                key));
        addOption(words, "PAYLOAD", payload);
        addOption(words, "METADATA", metadata);
        deadlines.put(stream, RespConnection.encode(words));
    }

    public void cancelLater(String stream) {
        List<Object> words =
                new ArrayList<>(List.of("ELATER", "NEVER", stream, "PARTITION_KEY", key));
        if (command == null) { // without events, nothing else identifies a retry
            words.addAll(List.of("EVENT_ID", newId(stream, DEADLINE_INDEX)));
        }
        deadlines.put(stream, RespConnection.encode(words));
    }

    /** Returns the streams whose deadline is set or cancelled. */
    public Set<String> deadlineStreams() {
        return deadlines.keySet();
    }

    public void add(Write write) {
        writes.add(write);
    }

    /** Adds a precondition on another stream with the same partition key. */
    public void check(String stream, ExpectedVersion expected) {
        checks.add(new Check(stream, expected));
    }

    /**
     * Requires a stream's last version, or -1 for none. Replaces the expected versions of the
     * stream's events, or adds a precondition if there are none.
     */
    public void expect(String stream, long lastVersion) {
        long version = lastVersion;
        for (int i = 0; i < writes.size(); i++) {
            if (writes.get(i).stream().equals(stream)) {
                writes.set(i, writes.get(i).expecting(exactly(version++)));
            }
        }
        if (version == lastVersion) {
            check(stream, exactly(version));
        }
    }

    private static ExpectedVersion exactly(long lastVersion) {
        return lastVersion < 0 ? ExpectedVersion.empty() : ExpectedVersion.at(lastVersion);
    }

    /** Sets whether the stream must have events. Only for a single stream without preconditions. */
    public void setIfExists(boolean isRequired) {
        assert checks.isEmpty();
        ifExists = isRequired;
    }

    /**
     * Returns a copy with corrected expected versions if the conflict arose because the stream's
     * events have all expired. Such a stream is empty but its versions continue, so the second
     * event must not expect version 0. Returns null for any other conflict.
     */
    public @Nullable AppendRequest renumbered(ConflictException conflict) {
        String rejection = String.valueOf(conflict.getMessage());
        AppendRequest copy = new AppendRequest(key, sendsKey, command);
        copy.checks.addAll(checks);
        copy.deadlines.putAll(deadlines);
        String stream = null;
        long next = conflict.currentVersion();
        boolean hasChanged = false;
        for (Write write : writes) {
            if (write.stream().equals(stream)
                    && write.expected()
                            .equals(ExpectedVersion.at(next - conflict.currentVersion()))) {
                copy.add(write.expecting(ExpectedVersion.at(next++)));
                hasChanged = true;
                continue;
            }
            if (write.expected() instanceof ExpectedVersion.Empty
                    && rejection.endsWith(
                            " but expected 0 for partition key %s and stream id %s"
                                    .formatted(key, write.stream()))) {
                stream = write.stream();
            }
            copy.add(write);
        }
        return hasChanged && conflict.currentVersion() > 0 ? copy : null;
    }

    public List<Write> writes() {
        return writes;
    }

    public RemoteCall<Result> toCall() {
        List<byte[]> commands = commands();
        List<Check> all = checks;
        boolean isOneCommand = commands.size() == 1 && deadlines.isEmpty();
        if (ifExists && !isOneCommand) {
            all = new ArrayList<>(checks);
            all.add(new Check(writes.get(0).stream(), ExpectedVersion.exists()));
        }
        RemoteCall<Result> created =
                all.isEmpty() && isOneCommand
                        ? new RemoteCall<>(commands.get(0), key.hash(), this::read)
                        : inTransaction(all, commands);
        call = created;
        return created;
    }

    /** Encodes one command, or one per event if a stream id could be mistaken for an option. */
    private List<byte[]> commands() {
        boolean sendsIfExists = ifExists && deadlines.isEmpty(); // not allowed inside MULTI
        if (writes.isEmpty()
                || (writes.size() == 1 && !sendsIfExists)
                || writes.stream().skip(1).anyMatch(AppendRequest::looksLikeOption)) {
            return writes.stream().map(this::commandOf).toList();
        }
        List<Object> words = new ArrayList<>(List.of("EMAPPEND", key));
        for (Write write : writes) {
            words.addAll(List.of(write.stream(), write.name()));
            addOptions(words, write);
        }
        if (sendsIfExists) {
            words.add("IF_EXISTS");
        }
        return List.of(RespConnection.encode(words));
    }

    private static boolean looksLikeOption(Write write) {
        return OPTION.matcher(write.stream()).matches()
                || MistypedAppendCheck.problemWithNextStream(
                                write.stream().getBytes(StandardCharsets.UTF_8),
                                write.name().getBytes(StandardCharsets.UTF_8))
                        != null;
    }

    private byte[] commandOf(Write write) {
        List<Object> words = new ArrayList<>(List.of("EAPPEND", write.stream(), write.name()));
        if (sendsKey || writes.size() > 1) {
            words.addAll(List.of("PARTITION_KEY", key));
        }
        addOptions(words, write);
        return RespConnection.encode(words);
    }

    private static void addOptions(List<Object> words, Write write) {
        words.addAll(List.of("EVENT_ID", write.id()));
        if (!(write.expected() instanceof ExpectedVersion.Any)) {
            words.addAll(List.of("EXPECTED_VERSION", write.expected()));
        }
        Instant time = write.time();
        if (time != null) {
            words.addAll(List.of("TIMESTAMP", TimeArgument.of(time.toEpochMilli())));
        }
        addOption(words, "PAYLOAD", write.payload());
        addOption(words, "METADATA", write.metadata());
    }

    private List<byte[]> encoded(List<Check> conditions) {
        return conditions.stream()
                .map(check ->
                        RespConnection.encode(
                                List.of(
                                        "ECHECK",
                                        check.stream(),
                                        check.expected(),
                                        "PARTITION_KEY",
                                        key)))
                .toList();
    }

    /** Encodes the preconditions and appends for use inside the caller's {@code MULTI}. */
    public List<byte[]> queued() {
        List<byte[]> queued = new ArrayList<>(encoded(checks));
        queued.addAll(commands());
        queued.addAll(deadlines.values());
        return queued;
    }

    /** Wraps the preconditions and appends in {@code MULTI} and {@code EXEC}. */
    private RemoteCall<Result> inTransaction(List<Check> conditions, List<byte[]> appends) {
        ByteArrayOutputStream commands = new ByteArrayOutputStream();
        commands.writeBytes(RespConnection.encode(List.of("MULTI")));
        encoded(conditions).forEach(commands::writeBytes);
        appends.forEach(commands::writeBytes);
        deadlines.values().forEach(commands::writeBytes);
        int deadlineCount = deadlines.size();
        commands.writeBytes(RespConnection.encode(List.of("EXEC")));
        return new RemoteCall<>(
                commands.toByteArray(),
                key.hash(),
                conditions.size() + appends.size() + deadlineCount + 1,
                in -> readAll(in, appends.size(), deadlineCount));
    }

    /** Reads the reply to {@code EXEC}, which answers preconditions, appends and deadlines. */
    private Result readAll(RespReader in, int appends, int deadlineCount) throws IOException {
        for (long left = in.number(); left > appends + deadlineCount; left--) {
            in.skip();
        }
        List<Long> versions = new ArrayList<>(writes.size());
        Result result = new Result(/* partition= */ -1, /* lastSequence= */ -1, versions);
        for (int left = appends; left > 0; left--) {
            result = read(in, versions);
        }
        for (int left = deadlineCount; left > 0; left--) {
            in.skip();
        }
        return result;
    }

    private static void addOption(List<Object> words, String option, byte[] value) {
        if (value.length > 0) {
            words.add(option);
            words.add(value);
        }
    }

    private Result read(RespReader in) throws IOException {
        return read(in, new ArrayList<>(writes.size()));
    }

    /** Reads an {@code EAPPEND} or {@code EMAPPEND} reply and adds to {@code versions}. */
    private Result read(RespReader in, List<Long> versions) throws IOException {
        long partition = 0;
        long sequence = 0;
        long count = in.number();
        for (int i = 0; i < count; i++) {
            switch (REPLY_KEYS.next(in, i)) {
                case 2 -> partition = in.number();
                case 3, 6 -> sequence = in.number();
                case 4 -> versions.add(in.number());
                case 7 -> {
                    for (long left = in.number(); left > 0; left--) {
                        versions.add(in.read().asDictionary().number("stream_version"));
                    }
                }
                case 8 -> Objects.requireNonNull(call).leader = (int) in.number();
                default -> in.skip();
            }
        }
        return new Result((int) partition, sequence, versions);
    }

    /** Returns the position of the last event, with the ids of all events. */
    public Appended last(Result answer) {
        return positionOf(writes.size() - 1, answer, writes.stream().map(Write::id).toList());
    }

    /** Returns the position of each stream's last event, with the ids of that stream's events. */
    public Map<String, Appended> byStream(Result answer) {
        Map<String, List<Integer>> indexes = new LinkedHashMap<>();
        for (int i = 0; i < writes.size(); i++) {
            indexes.computeIfAbsent(writes.get(i).stream(), stream -> new ArrayList<>()).add(i);
        }
        Map<String, Appended> streams = new LinkedHashMap<>();
        indexes.forEach((stream, own) -> {
            List<UUID> ids = own.stream().map(i -> writes.get(i).id()).toList();
            streams.put(stream, positionOf(own.get(own.size() - 1), answer, ids));
        });
        return streams;
    }

    private Appended positionOf(int index, Result answer, List<UUID> ids) {
        return new Appended(
                writes.get(index).stream(),
                answer.versions().get(index),
                answer.partition(),
                answer.lastSequence() - (writes.size() - 1 - index),
                ids);
    }
}
