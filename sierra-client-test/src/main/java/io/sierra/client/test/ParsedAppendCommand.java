package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.test.InMemoryEventStore.CommandException;
import io.sierra.client.test.InMemoryEventStore.NewEvent;
import io.sierra.protocol.argument.MistypedAppendCheck;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamWriteGuard;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * An append command ({@code EAPPEND} or {@code EMAPPEND}) as the in-memory test store has parsed
 * it.
 */
record ParsedAppendCommand(
        PartitionKey key,
        List<NewEvent> events,
        boolean isSingle,
        List<InMemoryEventStore.Check> checks) {
    private static final Set<String> OPTIONS =
            Set.of(
                    "EVENT_ID",
                    "PARTITION_KEY",
                    "EXPECTED_VERSION",
                    "TIMESTAMP",
                    "PAYLOAD",
                    "METADATA");

    static ParsedAppendCommand of(String command, ArgumentParser words) throws CommandException {
        if (command.equals("EAPPEND")) {
            EventBuilder event = new EventBuilder(words, /* isSingle= */ true);
            words.requireEnd();
            PartitionKey key = InMemoryEventStore.keyOf(event.stream, event.key);
            return new ParsedAppendCommand(
                    key, List.of(event.toEvent(key)), /* isSingle= */ true, List.of());
        }
        PartitionKey key = words.key();
        List<NewEvent> events = new ArrayList<>();
        Set<UUID> ids = new HashSet<>();
        do {
            EventBuilder draft = new EventBuilder(words, /* isSingle= */ false);
            NewEvent event = draft.toEvent(InMemoryEventStore.keyOf(draft.stream, key));
            if (!ids.add(event.id())) {
                throw new CommandException(
                        "INVALIDARG event id " + event.id() + " occurs twice in one transaction");
            }
            events.add(event);
            refuseMistakeAsNextStream(words, draft.stream);
        } while (words.hasNext() && !words.isLast("IF_EXISTS"));
        InMemoryEventStore.Check exists =
                new InMemoryEventStore.Check(events.get(0).stream(), ExpectedVersion.exists());
        return new ParsedAppendCommand(
                key, events, /* isSingle= */ false, words.hasNext() ? List.of(exists) : List.of());
    }

    private static void refuseMistakeAsNextStream(ArgumentParser words, String previous)
            throws CommandException {
        byte[] next = words.peek(0);
        if (next != null
                && !Arrays.equals(next, previous.getBytes(UTF_8))
                && !isVerbatim(words.peek(2))) {
            ArgumentParser.refuse(MistypedAppendCheck.problemWithNextStream(next, words.peek(1)));
        }
    }

    private static boolean isVerbatim(byte @Nullable [] word) {
        return Arrays.equals(word, MistypedAppendCheck.VERBATIM.getBytes(UTF_8));
    }

    static ExpectedVersion expectedIn(ArgumentParser words) throws CommandException {
        if (words.skipIf("ANY")) {
            return ExpectedVersion.any();
        } else if (words.skipIf("EXISTS")) {
            return ExpectedVersion.exists();
        }
        return words.skipIf("EMPTY")
                ? ExpectedVersion.empty()
                : ExpectedVersion.at(words.unsigned("number, any, exists or empty"));
    }

    /** Collects the arguments of one event during parsing. */
    private static final class EventBuilder {
        private final String stream;
        private final String name;
        private final Set<String> given = new HashSet<>();
        private @Nullable UUID id;
        private @Nullable PartitionKey key;
        private ExpectedVersion expected = ExpectedVersion.any();
        private long timestampMillis = NewEvent.NOW;
        private byte[] payload = {};
        private byte[] metadata = {};

        private EventBuilder(ArgumentParser words, boolean isSingle) throws CommandException {
            stream = words.next("stream id");
            name = words.eventName();
            boolean isVerbatim =
                    isVerbatim(words.peek(0)) && words.skipIf(MistypedAppendCheck.VERBATIM);
            if (!isVerbatim) {
                ArgumentParser.refuse(
                        MistypedAppendCheck.problemWithEvent(
                                stream.getBytes(UTF_8), name.getBytes(UTF_8), words.peek(0)));
            }
            if (isSingle && words.hasNext() && OPTIONS.stream().noneMatch(words::isNext)) {
                payload = words.bytes("payload");
                ArgumentParser.refuse(MistypedAppendCheck.problemWithPositionalPayload(payload));
                given.add("PAYLOAD");
            }
            for (String option = take(words); !option.isEmpty(); option = take(words)) {
                if (!given.add(option)) {
                    throw new CommandException("INVALIDARG " + option + " already specified");
                }
                if (option.equals("PARTITION_KEY") && !isSingle) {
                    throw new CommandException("INVALIDARG EMAPPEND has no PARTITION_KEY option");
                }
                read(option, words);
            }
        }

        private static String take(ArgumentParser words) {
            return OPTIONS.stream().filter(words::skipIf).findFirst().orElse("");
        }

        private void read(String option, ArgumentParser words) throws CommandException {
            switch (option) {
                case "EVENT_ID" -> id = words.uuid("event id");
                case "PARTITION_KEY" -> key = words.key();
                case "EXPECTED_VERSION" -> expected = expectedIn(words);
                case "TIMESTAMP" -> timestampMillis = words.eventMillis(option);
                case "PAYLOAD" -> payload = words.bytes("payload");
                default -> metadata = words.bytes("metadata");
            }
        }

        private NewEvent toEvent(PartitionKey streamKey) throws CommandException {
            requireAllowed(streamKey);
            UUID chosen =
                    id == null
                            ? EventId.generate(
                                            System.currentTimeMillis(),
                                            streamKey.hash(),
                                            ThreadLocalRandom.current())
                                    .toUuid()
                            : id;
            return new NewEvent(stream, name, chosen, expected, timestampMillis, payload, metadata);
        }

        /** Rejects events that only the server may write. */
        private void requireAllowed(PartitionKey streamKey) throws CommandException {
            String problem =
                    SystemStreamWriteGuard.problemWith(
                            StreamId.of(stream),
                            streamKey,
                            name.getBytes(UTF_8),
                            payload,
                            metadata,
                            /* isCopy= */ id != null && timestampMillis != NewEvent.NOW);
            ArgumentParser.refuse(problem);
        }
    }

    void answer(List<InMemoryEvent> stored, ReplyBuilder out) {
        InMemoryEvent first = stored.get(0);
        if (isSingle) {
            out.map(6);
            out.simple("event_id").simple(first.id());
            out.simple("partition_key").simple(first.key());
            out.simple("partition_id").number(first.partition());
            out.simple("partition_sequence").number(first.sequence());
            out.simple("stream_version").number(first.version());
            out.simple("timestamp").number(first.timestampMillis());
            return;
        }
        out.map(5);
        out.simple("partition_key").simple(key);
        out.simple("partition_id").number(first.partition());
        out.simple("first_partition_sequence").number(first.sequence());
        out.simple("last_partition_sequence").number(stored.get(stored.size() - 1).sequence());
        out.simple("events").array(stored.size());
        for (InMemoryEvent event : stored) {
            out.map(4);
            out.simple("event_id").simple(event.id());
            out.simple("stream_id").bulk(event.stream());
            out.simple("stream_version").number(event.version());
            out.simple("timestamp").number(event.timestampMillis());
        }
    }
}
