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
 * A client's request, parsed and checked. Whatever stands between a command and its result, such as
 * transactions, rights and the order of replies, handles these four kinds and knows no single
 * command.
 */
public sealed interface Request permits Request.Now, Request.Append, Request.Follow, Read {
    /** Ids of the streams that it names, as {@code COMMAND GETKEYS} tells them. */
    default List<StreamId> streams() {
        return List.of();
    }

    /**
     * Answered by the event loop, or by work that it begins.
     *
     * @param answer writes the reply
     * @param mustWait whether earlier requests of the connection have to be answered first
     */
    record Now(Runnable answer, BooleanSupplier mustWait) implements Request {
        /** A request that need not wait. */
        public Now(Runnable answer) {
            this(answer, () -> false);
        }
    }

    /** Appends events, all or nothing. A part of a transaction may be a mere condition. */
    record Append(Command.Write write, AppendReply reply) implements Request {
        /** An append that is answered as EAPPEND and EMAPPEND are. */
        public Append(Command.Write write) {
            this(write, AppendReply.OF_EVENTS);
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
     * Follows events, perhaps from LATEST on. That position is found when the request begins: after
     * all earlier appends and reads of the connection, and before its later ones.
     *
     * @param latest partitions that are followed from LATEST on
     */
    record Follow(List<StreamId> streams, Supplier<IntStream> latest, Runnable begin)
            implements Request {}
}
