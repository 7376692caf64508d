package io.sierra.server.commands.events;

import io.sierra.protocol.argument.MistypedAppendCheck;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.SubMillisecondTimestamp;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandParserOptions;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the arguments of one event in EAPPEND or EMAPPEND. Options may come in any order. */
final class EventArguments {
    private static final String EVENT_ID = "EVENT_ID";
    static final String PARTITION_KEY = "PARTITION_KEY";
    private static final String EXPECTED_VERSION = "EXPECTED_VERSION";
    static final String TIMESTAMP = "TIMESTAMP";
    static final String PAYLOAD = "PAYLOAD";
    private static final String METADATA = "METADATA";
    private static final List<String> OPTIONS =
            List.of(EXPECTED_VERSION, PAYLOAD, METADATA, EVENT_ID, TIMESTAMP, PARTITION_KEY);
    private static final byte[] VERBATIM =
            MistypedAppendCheck.VERBATIM.getBytes(StandardCharsets.US_ASCII);
    private static final byte[] NONE = {};
    private static final ExpectedVersion ANY = new ExpectedVersion.Any();
    private static final ExpectedVersion EXISTS = new ExpectedVersion.Exists();
    private static final ExpectedVersion EMPTY = new ExpectedVersion.Empty();

    private final StreamId streamId;
    private final byte[] name;
    private @Nullable EventId id;
    private @Nullable ExpectedVersion expectedVersion;
    private long timestampMillis = NewEvent.NOW;
    private byte @Nullable [] payload;
    private byte @Nullable [] metadata;
    private int payloadPosition = -1;

    private EventArguments(StreamId streamId, byte[] name) {
        this.streamId = streamId;
        this.name = name;
    }

    static EventArguments take(ArgumentCursor words, String expectedStreamId) {
        StreamId streamId = words.takeStreamId(expectedStreamId);
        byte[] name = words.takeEventName();
        if (isVerbatim(words.peek(0))) {
            words.skip();
        } else {
            reject(MistypedAppendCheck.problemWithEvent(streamId.utf8(), name, words.peek(0)));
        }
        return new EventArguments(streamId, name);
    }

    /** Only upper case counts, because a positional payload or a stream id can be in this place. */
    static boolean isVerbatim(byte @Nullable [] word) {
        return Arrays.equals(word, VERBATIM);
    }

    private static void reject(@Nullable String problem) {
        if (problem != null) {
            throw ArgumentCursor.invalidArgument(problem);
        }
    }

    /** Consumes only a stream id, for a command that has no event name. */
    static EventArguments takeUnnamed(ArgumentCursor words) {
        return new EventArguments(words.takeStreamId("stream id"), NONE);
    }

    StreamId streamId() {
        return streamId;
    }

    /** Consumes a positional payload, as in {@code EAPPEND s E '{"a":1}'}; false if absent. */
    boolean takePositionalPayload(ArgumentCursor words) {
        for (int i = 0; i < OPTIONS.size(); i++) {
            if (words.isKeyword(OPTIONS.get(i))) {
                return false;
            }
        }
        if (!words.isText()) {
            return false;
        }
        payloadPosition = words.position();
        payload = words.takeBytes();
        return true;
    }

    /**
     * Throws if the positional payload is an option. Other errors explain more, so call it last.
     */
    void rejectOptionAsPayload() {
        if (payloadPosition >= 0 && payload != null) {
            reject(MistypedAppendCheck.problemWithPositionalPayload(payload));
        }
    }

    /**
     * Throws if an unexpected argument is a misspelled option, or the value of a misspelled option
     * that was taken for the positional payload.
     */
    void rejectMisspelledOption(ArgumentCursor words) {
        int unexpected = words.position();
        words.rejectMisspelledOption();
        if (unexpected == payloadPosition + 1) {
            words.rewindTo(payloadPosition);
            words.rejectMisspelledOption();
            words.rewindTo(unexpected);
        }
    }

    /** Consumes one option and its value. Returns false if the next argument is not an option. */
    boolean takeOption(ArgumentCursor words) {
        if (words.takeKeyword(EXPECTED_VERSION)) {
            ExpectedVersion expected = takeExpectedVersion(words);
            ArgumentCursor.requireNotDuplicate(expectedVersion == null, "expected version");
            expectedVersion = expected;
        } else if (words.takeKeyword(PAYLOAD)) {
            byte[] data = words.takeBytes("data after PAYLOAD");
            ArgumentCursor.requireNotDuplicate(payload == null, "payload");
            payload = data;
        } else if (words.takeKeyword(METADATA)) {
            byte[] data = words.takeBytes("data after METADATA");
            ArgumentCursor.requireNotDuplicate(metadata == null, "metadata");
            metadata = data;
        } else if (words.takeKeyword(EVENT_ID)) {
            EventId given = EventId.of(words.takeUuidAfter(EVENT_ID));
            ArgumentCursor.requireNotDuplicate(id == null, "event id");
            id = given;
        } else if (words.takeKeyword(TIMESTAMP)) {
            long millis = takeTimestamp(words);
            ArgumentCursor.requireNotDuplicate(timestampMillis == NewEvent.NOW, "timestamp");
            timestampMillis = millis;
        } else {
            return false;
        }
        return true;
    }

    /** Consumes the value of EAPPEND's option FRACTION. */
    void takeFraction(ArgumentCursor words) {
        long fraction = words.takeNumber("number after FRACTION");
        ArgumentCursor.requireNotDuplicate(
                !SubMillisecondTimestamp.is(timestampMillis), "fraction");
        if (timestampMillis == NewEvent.NOW
                || timestampMillis >= SubMillisecondTimestamp.END_MILLIS) {
            throw ArgumentCursor.invalidArgument(
                    "FRACTION must follow a TIMESTAMP before the year 2262");
        }
        if (fraction < 0 || fraction >= SubMillisecondTimestamp.FRACTIONS) {
            throw ArgumentCursor.invalidArgument(
                    "FRACTION must be 0 to " + (SubMillisecondTimestamp.FRACTIONS - 1));
        }
        timestampMillis = SubMillisecondTimestamp.of(timestampMillis, (int) fraction);
    }

    private static long takeTimestamp(ArgumentCursor words) {
        words.rejectSeconds(TIMESTAMP);
        return words.takeEventTime(TIMESTAMP);
    }

    private static ExpectedVersion takeExpectedVersion(ArgumentCursor words) {
        if (words.takeNumber()) {
            return new ExpectedVersion.Exactly(words.parsedNumber());
        }
        if (words.takeKeyword("ANY")) {
            return ANY;
        }
        if (words.takeKeyword("EXISTS")) {
            return EXISTS;
        }
        if (words.takeKeyword("EMPTY")) {
            return EMPTY;
        }
        throw words.unexpectedArgumentError(
                "number, any, exists or empty after " + EXPECTED_VERSION);
    }

    /** Rejects an expected version of {@code any} or {@code exists} in strict versioning mode. */
    void requireVersion(CommandParserOptions options) {
        ExpectedVersion expected = expectedVersion();
        if (options.strictVersioning()
                && (expected instanceof ExpectedVersion.Any
                        || expected instanceof ExpectedVersion.Exists)) {
            throw ArgumentCursor.invalidArgument(
                    "strict versioning mode rejects EXPECTED_VERSION " + expected);
        }
    }

    NewEvent toEvent() {
        return new NewEvent(
                streamId,
                name,
                id,
                expectedVersion(),
                timestampMillis,
                payload == null ? NONE : payload,
                metadata == null ? NONE : metadata);
    }

    private ExpectedVersion expectedVersion() {
        return expectedVersion == null ? ANY : expectedVersion;
    }
}
