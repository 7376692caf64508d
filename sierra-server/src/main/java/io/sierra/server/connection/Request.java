package io.sierra.server.connection;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.StreamId;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A parsed and validated client request, of one of four kinds: an action on the event loop, an
 * append, a read, or the start of a subscription or blocking read. Transactions, authorization and
 * reply ordering deal only with these kinds, never with individual commands.
 */
public sealed interface Request
        permits Request.Now, Request.Append, Request.Follow, ClientReadRequest {
    /** Returns the ids of the request's streams, as {@code COMMAND GETKEYS} reports them. */
    default List<StreamId> streams() {
        return List.of();
    }

    /**
     * A request that runs on the event loop, where it may start asynchronous work.
     *
     * @param answer writes the reply
     * @param mustWait returns true while earlier requests of the connection must finish first
     */
    record Now(Runnable answer, BooleanSupplier mustWait) implements Request {
        public Now(Runnable answer) {
            this(answer, () -> false);
        }
    }

    /** An atomic append. Within a transaction, it may consist of only a version check. */
    record Append(Command.Write write, AppendReplyFormat reply) implements Request {
        /** Creates an append with the reply format of EAPPEND and EMAPPEND. */
        public Append(Command.Write write) {
            this(write, AppendReplyFormat.OF_EVENTS);
        }

        @Override
        public List<StreamId> streams() {
            return Stream.concat(
                            write.checks().stream().map(StreamCheck::streamId),
                            write.events().stream().map(NewEvent::streamId))
                    .toList();
        }
    }

    /**
     * A request that acts as a pipeline barrier, such as a subscription or blocking read. It starts
     * after the connection's earlier appends and reads, and resolves LATEST at that point.
     *
     * @param isConsumer whether the request delivers events
     * @param latest the partitions that are read from LATEST
     * @param positions the positions at which a consumer resumes
     */
    record Follow(
            List<StreamId> streams,
            boolean isConsumer,
            Supplier<IntStream> latest,
            Supplier<List<ConsumerPosition>> positions,
            Runnable begin)
            implements Request {
        /** Creates a request that delivers no events. */
        public Follow(List<StreamId> streams, Runnable begin) {
            this(streams, /* isConsumer= */ false, IntStream::empty, List::of, begin);
        }

        public static Follow ofConsumer(
                List<StreamId> streams, Supplier<IntStream> latest, Runnable begin) {
            return new Follow(streams, /* isConsumer= */ true, latest, List::of, begin);
        }

        /** Returns this request, to be rejected if a restore has invalidated a position. */
        public Follow withResumePositions(Supplier<List<ConsumerPosition>> stored) {
            return new Follow(streams, isConsumer, latest, stored, begin);
        }

        /** Returns a request that also runs an action, once this request has been accepted. */
        public Follow andThen(Runnable action) {
            Runnable both =
                    () -> {
                        begin.run();
                        action.run();
                    };
            return new Follow(streams, isConsumer, latest, positions, both);
        }
    }
}
