package io.sierra.server.commands.streams;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.EntryFieldsCodec;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses the arguments of one XADD into an event. */
final class XaddArguments {
    /** An entry with exactly these fields is stored as an ordinary event, as by EAPPEND. */
    private static final List<byte[]> EVENT_FIELDS =
            Stream.of("name", "payload", "metadata", "event_id")
                    .map(name -> name.getBytes(StandardCharsets.US_ASCII))
                    .toList();

    private static final byte[] NONE = {};

    private final ArgumentCursor words;
    private final StreamId streamId;
    private final PartitionKey key;
    private final @Nullable TrimArguments trimArguments;
    private final RequestedEntryId id;
    private boolean mayCreateStream = true;

    /** The event id derived from IDMP, or null without IDMP. */
    private @Nullable EventId eventId;

    XaddArguments(ArgumentCursor words) {
        this.words = words;
        this.streamId = words.takeStreamId("stream id");
        this.key = words.resolvePartitionKey(streamId, /* explicitKey= */ null);
        TrimArguments.Parser trim = new TrimArguments.Parser();
        boolean isOption = true;
        while (isOption) {
            isOption = !words.isKeyword("*") && (trim.take(words) || takeOption());
        }
        if (words.atEnd()) {
            throw ArgumentCursor.wrongArityError("xadd");
        }
        this.id = RequestedEntryId.take(words);
        this.trimArguments = trim.build();
    }

    PartitionKey key() {
        return key;
    }

    RequestedEntryId id() {
        return id;
    }

    boolean hasIdmp() {
        return eventId != null;
    }

    boolean mayCreateStream() {
        return mayCreateStream;
    }

    @Nullable TrimArguments trimArguments() {
        return trimArguments;
    }

    /** Parses the fields; {@code reserve} receives the size of the copy that encoding makes. */
    NewEvent takeEvent(LongConsumer reserve) {
        if (words.atEnd() || words.remaining() % 2 != 0) {
            throw ArgumentCursor.wrongArityError("xadd");
        }
        int start = words.position();
        List<byte[]> fields = new ArrayList<>(words.remaining());
        while (!words.atEnd()) {
            fields.add(takeWord("field or value"));
        }
        if (!isNamedEvent(fields)) {
            return event(
                    EntryFieldsCodec.eventName(),
                    eventId,
                    EntryFieldsCodec.encode(fields, reserve),
                    NONE);
        }
        if (eventId != null) {
            throw ArgumentCursor.invalidArgument(
                    "IDMP and the field event_id both set the event id: omit IDMP");
        }
        words.rewindTo(start + 1);
        byte[] name = words.takeEventName();
        words.rewindTo(start + fields.size() - 1);
        EventId given = EventId.of(words.takeUuidAfter("the field event_id"));
        return event(name, given, fields.get(3), fields.get(5));
    }

    private NewEvent event(byte[] name, @Nullable EventId ownId, byte[] payload, byte[] metadata) {
        return new NewEvent(
                streamId,
                name,
                ownId,
                id.expectation(mayCreateStream),
                id.time(),
                payload,
                metadata);
    }

    private static boolean isNamedEvent(List<byte[]> fields) {
        boolean hasEventFields = fields.size() == 2 * EVENT_FIELDS.size();
        for (int i = 0; hasEventFields && i < EVENT_FIELDS.size(); i++) {
            hasEventFields = Arrays.equals(fields.get(2 * i), EVENT_FIELDS.get(i));
        }
        // An event with the name reserved for entries would be read back with different fields.
        return hasEventFields && !Arrays.equals(fields.get(1), EntryFieldsCodec.eventName());
    }

    private boolean takeOption() {
        if (words.takeKeyword("NOMKSTREAM")) {
            mayCreateStream = false;
            return true;
        }
        if (words.isKeyword("IDMPAUTO")) {
            throw new CommandRejectedException(
                    "ERR IDMPAUTO is not supported: IDMP ids never expire on this server, so every"
                            + " later entry with the same contents would be dropped; use IDMP"
                            + " <producer> <id>");
        }
        if (words.remaining() < 3 || !words.takeKeyword("IDMP")) {
            return false;
        }
        if (eventId != null) {
            throw new CommandRejectedException(
                    "ERR syntax error, IDMP/IDMPAUTO specified multiple times");
        }
        byte[] producer = takeIdmpWord("producer ID");
        byte[] message = takeIdmpWord("idempotent ID");
        eventId = EventId.derive(digestOf(streamId.utf8(), producer, message), key.hash());
        return true;
    }

    private byte[] takeIdmpWord(String name) {
        byte[] word = takeWord(name + " after IDMP");
        if (word.length == 0) {
            throw new CommandRejectedException(
                    "ERR syntax error, IDMP requires a non-empty " + name);
        }
        return word;
    }

    private byte[] takeWord(String expected) {
        byte[] word = words.peekWord();
        if (word == null) {
            throw words.unexpectedArgumentError(expected);
        }
        words.skip();
        return word;
    }

    /** This digest must never change, because later releases must still deduplicate retries. */
    private static byte[] digestOf(byte[]... parts) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            for (byte[] part : parts) {
                digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(part.length).flip());
                digest.update(part);
            }
            return digest.digest();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(
                    "this Java runtime lacks the required algorithm SHA-256", e);
        }
    }
}
