package io.sierra.server.commands.events;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.FractionalTime;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.access.Access;
import io.sierra.server.commands.WordOptions;
import io.sierra.server.commands.Words;
import io.sierra.server.resp.Arguments;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the arguments of one event in EAPPEND or EMAPPEND. Options may come in any order. */
final class EventArguments {
    static final String EVENT_ID = "EVENT_ID";
    static final String PARTITION_KEY = "PARTITION_KEY";
    static final String EXPECTED_VERSION = "EXPECTED_VERSION";
    static final String TIMESTAMP = "TIMESTAMP";
    static final String PAYLOAD = "PAYLOAD";
    private static final String METADATA = "METADATA";
    private static final List<String> OPTIONS =
            List.of(EXPECTED_VERSION, PAYLOAD, METADATA, EVENT_ID, TIMESTAMP, PARTITION_KEY);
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

    static EventArguments take(Words words, String expectedStreamId) {
        StreamId streamId = words.takeStreamId(expectedStreamId);
        return new EventArguments(streamId, words.takeEventName());
    }

    /** Consumes only a stream id, for a command that has no event name. */
    static EventArguments takeUnnamed(Words words) {
        return new EventArguments(words.takeStreamId("stream id"), NONE);
    }

    StreamId streamId() {
        return streamId;
    }

    /** Consumes a positional payload, as in {@code EAPPEND s E '{"a":1}'}; false if absent. */
    boolean takePositionalPayload(Words words) {
        for (int i = 0; i < OPTIONS.size(); i++) {
            if (words.isKeyword(OPTIONS.get(i))) {
                return false;
            }
        }
        payloadPosition = words.position();
        payload = words.takeData();
        return payload != null;
    }

    /**
     * Throws if an unexpected argument is a misspelled option, or the value of a misspelled option
     * that was taken for the positional payload.
     */
    void refuseMisspelledOption(Words words) {
        int unexpected = words.position();
        words.refuseMisspelledOption();
        if (unexpected == payloadPosition + 1) {
            words.backTo(payloadPosition);
            words.refuseMisspelledOption();
            words.backTo(unexpected);
        }
    }

    /** Consumes one option and its value. Returns false if the next argument is not an option. */
    boolean takeOption(Words words) {
        if (words.takeKeyword(EXPECTED_VERSION)) {
            ExpectedVersion expected = takeExpectedVersion(words);
            Words.requireFirst(expectedVersion == null, "expected version");
            expectedVersion = expected;
        } else if (words.takeKeyword(PAYLOAD)) {
            byte[] data = takeData(words, PAYLOAD);
            Words.requireFirst(payload == null, "payload");
            payload = data;
        } else if (words.takeKeyword(METADATA)) {
            byte[] data = takeData(words, METADATA);
            Words.requireFirst(metadata == null, "metadata");
            metadata = data;
        } else if (words.takeKeyword(EVENT_ID)) {
            EventId given = EventId.of(words.takeUuidAfter(EVENT_ID));
            Words.requireFirst(id == null, "event id");
            id = given;
        } else if (words.takeKeyword(TIMESTAMP)) {
            long millis = words.takeEventTime(TIMESTAMP);
            Words.requireFirst(timestampMillis == NewEvent.NOW, "timestamp");
            timestampMillis = millis;
        } else {
            return false;
        }
        return true;
    }

    /** Consumes the value of EAPPEND's option FRACTION. */
    void takeFraction(Words words) {
        long fraction = words.takeNumber("number after FRACTION");
        Words.requireFirst(!FractionalTime.is(timestampMillis), "fraction");
        if (timestampMillis == NewEvent.NOW || timestampMillis >= FractionalTime.END_MILLIS) {
            throw Words.invalidArgument("FRACTION must follow a TIMESTAMP before the year 2262");
        }
        if (fraction < 0 || fraction >= FractionalTime.FRACTIONS) {
            throw Words.invalidArgument("FRACTION must be 0 to " + (FractionalTime.FRACTIONS - 1));
        }
        timestampMillis = FractionalTime.of(timestampMillis, (int) fraction);
    }

    /** Consumes and discards a value of the option, to test whether the option was misspelt. */
    static void takeValueOf(String option, Words words) {
        switch (option) {
            case EXPECTED_VERSION -> takeExpectedVersion(words);
            case TIMESTAMP -> words.takeEventTime(option);
            case PARTITION_KEY -> words.takeOptionalKey();
            default -> words.takeUuidAfter(option);
        }
    }

    private static byte[] takeData(Words words, String option) {
        byte[] data = words.takeData();
        if (data == null) {
            throw words.unexpected("data after " + option);
        }
        return data;
    }

    private static ExpectedVersion takeExpectedVersion(Words words) {
        if (words.takeNumber()) {
            return new ExpectedVersion.Exactly(words.number());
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
        throw words.unexpected("number, any, exists or empty after " + EXPECTED_VERSION);
    }

    /** Rejects an expected version of {@code any} or {@code exists} in strict versioning mode. */
    void requireVersion(WordOptions options) {
        ExpectedVersion expected = expectedVersion();
        if (options.strictVersioning()
                && (expected instanceof ExpectedVersion.Any
                        || expected instanceof ExpectedVersion.Exists)) {
            throw Words.invalidArgument(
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

    /** Returns how many elements the slow log may show: events of $users can contain passwords. */
    static int shownElements(Arguments request) {
        int count = 1;
        while (count < request.count() && !Access.isStreamOfUsers(request.bytes(count - 1))) {
            count++;
        }
        return count;
    }
}
