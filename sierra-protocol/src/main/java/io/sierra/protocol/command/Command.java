package io.sierra.protocol.command;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** A parsed command that appends or consumes events, and has passed all stateless validation. */
public sealed interface Command {

    /** A command that appends events as one atomic transaction. */
    sealed interface Write extends Command {
        /** Returns the partition key that all streams of the transaction share. */
        PartitionKey partitionKey();

        /** Returns the events in sequence order. Only a fragment of a transaction may have none. */
        List<NewEvent> events();

        /** Returns the conditions on streams, in the order in which they are validated. */
        default List<StreamCheck> checks() {
            return List.of();
        }
    }

    /**
     * {@code EAPPEND <stream_id> <event_name> [EVENT_ID <uuid>] [PARTITION_KEY <uuid>]
     * [EXPECTED_VERSION <version|any|exists|empty>] [TIMESTAMP <ms>] [PAYLOAD <data>] [METADATA
     * <data>]}, or {@code EAPPEND <stream_id> <event_name> <payload>} followed by options other
     * than PAYLOAD.
     */
    record Append(PartitionKey partitionKey, NewEvent event) implements Write {
        @Override
        public List<NewEvent> events() {
            return List.of(event);
        }
    }

    /**
     * {@code EMAPPEND <partition_key> <stream_id> <event_name> [EVENT_ID <uuid>] [EXPECTED_VERSION
     * <version|any|exists|empty>] [TIMESTAMP <ms>] [PAYLOAD <data>] [METADATA <data>] [<stream_id>
     * <event_name> …]}, or a transaction, or a part of one.
     */
    record AppendMany(PartitionKey partitionKey, List<NewEvent> events, List<StreamCheck> checks)
            implements Write {
        /** Creates an append whose only conditions are the events' expected versions. */
        public AppendMany(PartitionKey partitionKey, List<NewEvent> events) {
            this(partitionKey, events, List.of());
        }
    }

    /** A command that starts a subscription. */
    sealed interface Subscribe extends Command {
        /** The window that applies if the client specifies none. */
        long DEFAULT_WINDOW = 1000;

        /** Returns the maximum number of unacknowledged events, at least 1. */
        long window();

        /** Returns the {@code WITH} options, which the original Rust server does not have. */
        SubscriptionOptions options();
    }

    /**
     * {@code ESUB <stream_id> [PARTITION_KEY <uuid>] [<stream_id> [PARTITION_KEY <uuid>] …] [FROM
     * LATEST | FROM <version> | FROM TIME <time> | FROM MAP <stream_id>=<version> …] [WINDOW <n>]
     * [WITH <option> …]}.
     *
     * @param streams at least one, no pair of id and key twice
     */
    record SubscribeStreams(List<StreamStart> streams, long window, SubscriptionOptions options)
            implements Subscribe {
        public SubscribeStreams {
            streams = List.copyOf(streams);
        }
    }

    /**
     * {@code EPSUB <*|partition|partition,…|first-last> [FROM LATEST | FROM <sequence> | FROM TIME
     * <time> | FROM MAP <partition_id>=<sequence> … [DEFAULT <sequence>]] [WINDOW <n>] [WITH
     * <option> …]}.
     *
     * @param starts by partition id; those of partitions that are not selected are ignored
     * @param otherwise start of the partitions that {@code starts} does not name
     */
    record SubscribePartitions(
            PartitionSet partitions,
            Map<Integer, Start> starts,
            Start otherwise,
            long window,
            SubscriptionOptions options)
            implements Subscribe {
        public SubscribePartitions {
            starts = Map.copyOf(starts);
        }
    }

    /** A long poll: a read that may block until an event is available. */
    sealed interface Poll extends Command {
        /** Returns the maximum number of events per stream or partition, at least 1. */
        long count();

        /** Returns the maximum wait for an event; 0 means as long as the server allows. */
        long blockMillis();

        /** Returns the partitions to read, in command order; they may repeat or not exist. */
        IntStream partitionsIn(Partitioning partitioning);

        /** {@link #blockMillis} of a read that does not wait. */
        long NO_WAIT = -1;
    }

    /**
     * {@code EREAD [COUNT <n>] [BLOCK <ms>] [PARTITION_KEY <uuid>] STREAMS <stream_id> … <version>
     * …}.
     *
     * @param streams at least one; {@link Start.Latest} is {@code $}
     */
    record ReadStreams(List<StreamStart> streams, long count, long blockMillis) implements Poll {
        public ReadStreams {
            streams = List.copyOf(streams);
        }

        @Override
        public IntStream partitionsIn(Partitioning partitioning) {
            return streams.stream()
                    .mapToInt(stream -> partitioning.partitionOf(stream.partitionKey()));
        }
    }

    /**
     * {@code EPREAD [COUNT <n>] [BLOCK <ms>] PARTITIONS <partition> … <sequence> …}.
     *
     * @param partitions at least one; {@link Start.Latest} is {@code $}
     */
    record ReadPartitions(List<PartitionStart> partitions, long count, long blockMillis)
            implements Poll {
        public ReadPartitions {
            partitions = List.copyOf(partitions);
        }

        @Override
        public IntStream partitionsIn(Partitioning partitioning) {
            return partitions.stream().mapToInt(start -> start.partition().idIn(partitioning));
        }
    }

    /** A stream and the position from which to read it. */
    record StreamStart(StreamId streamId, PartitionKey partitionKey, Start start) {}

    /** A partition and the position from which to read it. */
    record PartitionStart(PartitionSelector partition, Start start) {}

    /** The position at which a subscription or poll starts. */
    sealed interface Start {
        /** Starts at the first event that is committed after the command was accepted. */
        record Latest() implements Start {}

        /** Starts at this version or sequence, which need not exist yet. Capped at 2^63 - 1. */
        record At(long position) implements Start {}

        /**
         * Starts at the first event, in log order, with a timestamp of at least {@code millis}
         * since 1970; like {@link Latest} if there is none. Only for subscriptions.
         */
        record AtTime(long millis) implements Start {}
    }

    /** Partitions that a subscription covers. */
    sealed interface PartitionSet {
        /** All partitions, written as {@code *}. */
        record All() implements PartitionSet {}

        /** A non-empty list of partitions, some of which may not exist. */
        record Some(List<PartitionSelector> partitions) implements PartitionSet {
            public Some {
                partitions = List.copyOf(partitions);
            }
        }

        /** The ids from {@code first} to {@code last} inclusive, some of which may not exist. */
        record Span(int first, int last) implements PartitionSet {}
    }

    /** Identifies a partition by its id or by a partition key that maps to it. */
    sealed interface PartitionSelector {
        /** Returns the id of the selected partition, which may not exist. */
        default int idIn(Partitioning partitioning) {
            return this instanceof ById byId
                    ? byId.partitionId()
                    : partitioning.partitionOf(((ByKey) this).partitionKey());
        }

        /** Selects a partition by id, 0 to 65535; the partition may not exist. */
        record ById(int partitionId) implements PartitionSelector {}

        /** Selects the partition to which a key maps. */
        record ByKey(PartitionKey partitionKey) implements PartitionSelector {}
    }
}
