package io.sierra.server.commands.follow;

import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.command.Command.SubscribeStreams;
import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.commands.OptionWords;
import io.sierra.server.commands.PartitionSetText;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.text.UnsignedNumber;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Arguments of one ESUB or EPSUB. The order is fixed: streams or partitions, {@code FROM}, {@code
 * WINDOW}, {@code WITH}. A stream that has one of these three names can only be given first.
 */
final class SubscribeWords {
    private static final String FROM = "FROM";
    private static final String WINDOW = "WINDOW";
    private static final String WITH = "WITH";
    private static final String PARTITION_KEY = "PARTITION_KEY";
    private static final OptionWords OPTIONS = new OptionWords(FROM, WINDOW, WITH, PARTITION_KEY);

    private final Words words;
    private final Map<StreamId, Start> streamStarts = new HashMap<>();
    private final Map<Integer, Start> partitionStarts = new HashMap<>();
    private Start otherwise = new Start.Latest();
    private long window = Subscribe.DEFAULT_WINDOW;
    private SubscriptionOptions options = SubscriptionOptions.NONE;
    private @Nullable String group;

    /** Streams of one id under two keys are two streams. */
    private record KeyedStream(StreamId streamId, PartitionKey partitionKey) {}

    SubscribeWords(Words words) {
        this.words = words;
    }

    SubscribeStreams takeStreams() {
        SequencedSet<KeyedStream> streams = takeKeyedStreams();
        takeFrom("stream id version value", this::takeStreamPair);
        takeWindowAndOptions();
        List<StreamStart> starts = new ArrayList<>(streams.size());
        for (KeyedStream stream : streams) {
            Start start = streamStarts.getOrDefault(stream.streamId, otherwise);
            starts.add(new StreamStart(stream.streamId, stream.partitionKey, start));
        }
        return new SubscribeStreams(starts, window, options);
    }

    SubscribePartitions takePartitions() {
        byte[] word = words.peekWord();
        ParsedPartitions partitions =
                word == null ? null : ParsedPartitions.of(word, words.options().keyRule().get());
        if (partitions == null) {
            throw words.unexpected(PartitionSetText.FORM);
        }
        Failure problem = partitions.tagProblem();
        if (problem != null) {
            throw new RefusedException(problem);
        }
        words.skip();
        takePartitionStarts();
        takeWindowAndOptions();
        return new SubscribePartitions(
                partitions.set(), partitionStarts, otherwise, window, options);
    }

    /** Takes a mandatory {@code FROM …}, for all partitions. */
    SubscribePartitions takeStartOfAll() {
        if (!words.isKeyword(FROM)) {
            throw words.unexpected("FROM or DELETE, or MAXDELIVERIES, RETRY or SKIP");
        }
        takePartitionStarts();
        words.requireEnd();
        return new SubscribePartitions(
                new PartitionSet.All(), partitionStarts, otherwise, window, options);
    }

    /** The group to join; null if there is none. */
    @Nullable String group() {
        return group;
    }

    private void takePartitionStarts() {
        takeFrom("partition id sequence value", this::takePartitionPair);
        if (!partitionStarts.isEmpty() && words.takeKeyword("DEFAULT")) {
            otherwise = new Start.At(words.takeNumber("number"));
        }
    }

    private SequencedSet<KeyedStream> takeKeyedStreams() {
        SequencedSet<KeyedStream> streams = new LinkedHashSet<>();
        do {
            StreamId streamId =
                    words.takeStreamId(streams.isEmpty() ? "stream id" : "end of input");
            PartitionKey named = words.takeKeyword(PARTITION_KEY) ? words.takePartitionKey() : null;
            streams.add(new KeyedStream(streamId, words.keyOf(streamId, named)));
            OPTIONS.refuseMisspelt(words, this::takeValueOf);
        } while (!words.atEnd() && !isAtClause());
        return streams;
    }

    private void takeValueOf(String option) {
        switch (option) {
            case FROM -> takeStart("", this::takeStreamPair);
            case WINDOW -> words.takePositiveNumber();
            case WITH -> new SubscriptionOptionWords(words).take();
            default -> words.takeOptionalKey();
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
     * Takes the start of all, or pairs.
     *
     * @param pair name of a pair, for errors
     * @param takePair takes a pair if the next word is one
     */
    private void takeStart(String pair, BooleanSupplier takePair) {
        if (words.takeKeyword("LATEST")) {
            return;
        }
        if (words.takeNumber()) {
            otherwise = new Start.At(words.cutNumber());
        } else if (words.takeKeyword("TIME")) {
            otherwise = new Start.AtTime(words.takeTime("TIME"));
        } else if (!words.takeKeyword("MAP")) {
            throw words.unexpected("LATEST, number, TIME or MAP");
        } else if (!takePair.getAsBoolean()) {
            throw words.unexpected(pair);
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
        int partitionId = UnsignedNumber.partitionId(Arrays.copyOf(pair, equals));
        Start start = startAt(pair, equals);
        if (start == null || partitionId == UnsignedNumber.NONE) {
            return false;
        }
        partitionStarts.put(partitionId, start);
        words.skip();
        return true;
    }

    /** Index of the first sign; -1 if there is none. */
    private static int indexOfEquals(byte[] pair) {
        for (int i = 0; i < pair.length; i++) {
            if (pair[i] == '=') {
                return i;
            }
        }
        return -1;
    }

    /** The start after the sign; null if that is no number. */
    private static @Nullable Start startAt(byte[] pair, int equals) {
        byte[] number = Arrays.copyOfRange(pair, equals + 1, pair.length);
        return UnsignedNumber.isValid(number)
                ? new Start.At(UnsignedNumber.parseCut(number))
                : null;
    }

    private void takeWindowAndOptions() {
        if (words.takeKeyword(WINDOW)) {
            window = words.takePositiveNumber();
        }
        if (words.takeKeyword(WITH)) {
            SubscriptionOptionWords chosen = new SubscriptionOptionWords(words);
            options = chosen.take();
            group = chosen.group();
        } else {
            words.requireEnd();
        }
    }
}
