package io.sierra.server.connection;

import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.PartitionStart;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.command.Command.SubscribePartitions;
import io.sierra.protocol.command.Command.SubscribeStreams;
import io.sierra.protocol.id.Partitioning;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A position at which a consumer resumes, after the events that it has read before.
 *
 * @param stream null if the consumer reads the whole partition
 * @param next the stream version or partition sequence to read next; above 0
 */
public record ConsumerPosition(int partitionId, @Nullable StreamStart stream, long next) {
    public static List<ConsumerPosition> of(Poll command, Partitioning partitioning) {
        return switch (command) {
            case ReadStreams read -> ofStreams(read.streams(), partitioning);
            case ReadPartitions read -> {
                List<ConsumerPosition> positions = new ArrayList<>();
                for (PartitionStart each : read.partitions()) {
                    int id = each.partition().idIn(partitioning);
                    add(id, /* stream= */ null, each.start(), positions);
                }
                yield positions;
            }
        };
    }

    /** Omits a sequence that applies to several partitions, which no consumer has stored. */
    public static List<ConsumerPosition> of(Subscribe command, Partitioning partitioning) {
        return switch (command) {
            case SubscribeStreams subscribe -> ofStreams(subscribe.streams(), partitioning);
            case SubscribePartitions subscribe -> {
                Set<Integer> ids = idsOf(subscribe.partitions(), partitioning);
                boolean isSingle =
                        ids.size() == 1 && !(subscribe.partitions() instanceof PartitionSet.All);
                Start otherwise = isSingle ? subscribe.otherwise() : new Start.Latest();
                List<ConsumerPosition> positions = new ArrayList<>();
                for (int id : ids) {
                    Start start = subscribe.starts().getOrDefault(id, otherwise);
                    add(id, /* stream= */ null, start, positions);
                }
                yield positions;
            }
        };
    }

    private static Set<Integer> idsOf(PartitionSet partitions, Partitioning partitioning) {
        IntStream ids =
                switch (partitions) {
                    case PartitionSet.All _ -> IntStream.range(0, partitioning.partitionCount());
                    case PartitionSet.Span(int first, int last) ->
                            IntStream.rangeClosed(first, last);
                    case PartitionSet.Some(var selectors) ->
                            selectors.stream().mapToInt(one -> one.idIn(partitioning));
                };
        return ids.boxed().collect(Collectors.toSet());
    }

    private static List<ConsumerPosition> ofStreams(
            List<StreamStart> streams, Partitioning partitioning) {
        List<ConsumerPosition> positions = new ArrayList<>();
        for (StreamStart each : streams) {
            add(partitioning.partitionOf(each.partitionKey()), each, each.start(), positions);
        }
        return positions;
    }

    private static void add(
            int partitionId,
            @Nullable StreamStart stream,
            Start start,
            List<ConsumerPosition> positions) {
        if (start instanceof Start.At(long next) && next > 0) {
            positions.add(new ConsumerPosition(partitionId, stream, next));
        }
    }
}
