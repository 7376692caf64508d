package io.sierra.server.commands.subscriptions;

import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.command.Command.SubscribeStreams;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.MisspelledOptionDetector;
import io.sierra.server.commands.PartitionSetParser;
import io.sierra.server.commands.push.ParsedPartitions;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.text.UnsignedLongParser;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Parses ESUB and EPSUB. The order is fixed: streams or partitions, {@code FROM}, {@code WINDOW},
 * {@code WITH}. A stream whose id is one of these keywords must therefore come first.
 */
final class SubscribeArguments {
    private static final String FROM = "FROM";
    private static final String WINDOW = "WINDOW";
    private static final String WITH = "WITH";
    private static final String PARTITION_KEY = "PARTITION_KEY";
    private static final MisspelledOptionDetector OPTIONS =
            new MisspelledOptionDetector(FROM, WINDOW, WITH, PARTITION_KEY);

    private final ArgumentCursor words;
    private final Map<StreamId, Start> streamStarts = new HashMap<>();
    private final Map<Integer, Start> partitionStarts = new HashMap<>();
    private Start defaultStart = new Start.Latest();
    private long window = Subscribe.DEFAULT_WINDOW;
    private SubscriptionOptions options = SubscriptionOptions.NONE;
    private GapOptions gapOptions = GapOptions.NONE;
    private @Nullable String group;

    /** Identifies a stream. Equal ids under different partition keys are different streams. */
    private record KeyedStream(StreamId streamId, PartitionKey partitionKey) {}

    SubscribeArguments(ArgumentCursor words) {
        this.words = words;
    }

    SubscribeStreams takeStreams() {
        SequencedSet<KeyedStream> streams = takeKeyedStreams();
        takeFrom("stream id version value", this::takeStreamPair);
        takeWindowAndOptions(/* isForPartitions= */ false);
        rejectMistypedMap(streams);
        List<StreamStart> starts = new ArrayList<>(streams.size());
        for (KeyedStream stream : streams) {
            Start start = streamStarts.getOrDefault(stream.streamId, defaultStart);
            starts.add(new StreamStart(stream.streamId, stream.partitionKey, start));
        }
        return new SubscribeStreams(starts, window, options);
    }

    SubscribePartitions takePartitions() {
        byte[] word = words.peekWord();
        ParsedPartitions partitions =
                word == null ? null : ParsedPartitions.of(word, words.options().keyRule().get());
        if (partitions == null) {
            throw words.unexpectedArgumentError(PartitionSetParser.FORM);
        }
        CommandRejectedException.throwIfPresent(partitions.tagProblem());
        words.skip();
        takePartitionStarts();
        takeWindowAndOptions(/* isForPartitions= */ true);
        return new SubscribePartitions(
                partitions.set(), partitionStarts, defaultStart, window, options);
    }

    /** Consumes the required {@code FROM …} clause of EGROUP, which applies to all partitions. */
    SubscribePartitions takeStartOfAll() {
        int from = words.position();
        words.requireKeyword(FROM, "FROM or DELETE, or MAXDELIVERIES, RETRY or SKIP");
        if (words.takeKeyword("START")) {
            defaultStart = new Start.At(0);
        } else {
            words.rewindTo(from);
            takePartitionStarts();
        }
        words.requireEnd();
        return new SubscribePartitions(
                new PartitionSet.All(), partitionStarts, defaultStart, window, options);
    }

    GapOptions gapOptions() {
        return gapOptions;
    }

    @Nullable String group() {
        return group;
    }

    private void takePartitionStarts() {
        takeFrom("partition id sequence value", this::takePartitionPair);
        if (!partitionStarts.isEmpty() && words.takeKeyword("DEFAULT")) {
            defaultStart = new Start.At(words.takeNumber("number"));
        }
    }

    private SequencedSet<KeyedStream> takeKeyedStreams() {
        SequencedSet<KeyedStream> streams = new LinkedHashSet<>();
        do {
            StreamId streamId =
                    words.takeStreamId(streams.isEmpty() ? "stream id" : "end of input");
            PartitionKey explicitKey =
                    words.takeKeyword(PARTITION_KEY) ? words.takePartitionKey() : null;
            streams.add(
                    new KeyedStream(streamId, words.resolvePartitionKey(streamId, explicitKey)));
            OPTIONS.rejectIfMisspelled(words, this::takeValueOf);
            MisplacedOptionDetector.rejectMisplaced(words);
        } while (!words.atEnd() && !isAtClause());
        return streams;
    }

    /**
     * Rejects a MAP that has a surplus id and also omits a stream, which would skip its history.
     * Either alone can be intended, as when several subscriptions share one map.
     */
    private void rejectMistypedMap(SequencedSet<KeyedStream> streams) {
        Set<StreamId> surplus = new HashSet<>(streamStarts.keySet());
        streams.forEach(stream -> surplus.remove(stream.streamId));
        if (surplus.isEmpty()) {
            return;
        }
        for (KeyedStream stream : streams) {
            if (!streamStarts.containsKey(stream.streamId)) {
                throw ArgumentCursor.invalidArgument(
                        "FROM MAP lists '%s', which is not subscribed, but not the subscribed stream '%s': correct or remove that pair"
                                .formatted(surplus.iterator().next(), stream.streamId));
            }
        }
    }

    private void takeValueOf(String option) {
        switch (option) {
            case FROM -> takeStart("", this::takeStreamPair);
            case WINDOW -> words.takePositiveNumber();
            case WITH -> new SubscriptionOptionParser(words, /* isForPartitions= */ false).take();
            default -> words.takePartitionKeyOptionValue();
        }
    }

    private boolean isAtClause() {
        return words.isKeyword(FROM) || words.isKeyword(WINDOW) || words.isKeyword(WITH);
    }

    private void takeFrom(String pair, BooleanSupplier takePair) {
        if (words.takeKeyword(FROM)) {
            takeStart(pair, takePair);
        }
    }

    /**
     * Consumes the value of FROM: one start for everything, or a MAP of pairs.
     *
     * @param pair describes a pair, for error messages
     * @param takePair consumes a pair and returns true if the next argument is a pair
     */
    private void takeStart(String pair, BooleanSupplier takePair) {
        if (words.takeKeyword("LATEST")) {
            return;
        }
        if (words.takeNumber()) {
            defaultStart = new Start.At(words.parsedNumberClamped());
        } else if (words.takeKeyword("TIME")) {
            defaultStart = new Start.AtTime(words.takeTime("TIME"));
        } else if (!words.takeKeyword("MAP")) {
            throw words.unexpectedArgumentError("LATEST, number, TIME or MAP");
        } else if (!takePair.getAsBoolean()) {
            throw words.unexpectedArgumentError(pair);
        } else {
            boolean isPair = true;
            while (isPair) {
                isPair = takePair.getAsBoolean();
            }
        }
    }

    private boolean takeStreamPair() {
        byte[] pair = words.peekWord();
        int equals = pair == null ? -1 : indexOfEquals(pair);
        if (pair == null || equals < 0 || !words.isUtf8()) {
            return false;
        }
        byte[] streamId = Arrays.copyOf(pair, equals);
        Start start = startAt(pair, equals);
        if (start == null || StreamId.problemWith(streamId) != null) {
            return false;
        }
        streamStarts.put(StreamId.ofUtf8(streamId), start);
        words.skip();
        return true;
    }

    private boolean takePartitionPair() {
        byte[] pair = words.peekWord();
        int equals = pair == null ? -1 : indexOfEquals(pair);
        if (pair == null || equals < 0) {
            return false;
        }
        int partitionId = UnsignedLongParser.parsePartitionId(Arrays.copyOf(pair, equals));
        Start start = startAt(pair, equals);
        if (start == null || partitionId == UnsignedLongParser.NONE) {
            return false;
        }
        partitionStarts.put(partitionId, start);
        words.skip();
        return true;
    }

    private static int indexOfEquals(byte[] pair) {
        for (int i = 0; i < pair.length; i++) {
            if (pair[i] == '=') {
                return i;
            }
        }
        return -1;
    }

    /** Parses the number after the equals sign, or returns null if it is invalid. */
    private static @Nullable Start startAt(byte[] pair, int equals) {
        byte[] number = Arrays.copyOfRange(pair, equals + 1, pair.length);
        return UnsignedLongParser.isValid(number)
                ? new Start.At(UnsignedLongParser.parseClamped(number))
                : null;
    }

    private void takeWindowAndOptions(boolean isForPartitions) {
        if (words.takeKeyword(WINDOW)) {
            window = words.takePositiveNumber();
        }
        if (words.takeKeyword(WITH)) {
            SubscriptionOptionParser chosen = new SubscriptionOptionParser(words, isForPartitions);
            options = chosen.take();
            gapOptions = chosen.gapOptions();
            group = chosen.group();
        } else {
            words.requireEnd();
        }
    }
}
