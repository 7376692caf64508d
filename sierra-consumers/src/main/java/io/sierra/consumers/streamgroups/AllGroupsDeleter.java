package io.sierra.consumers.streamgroups;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.resp.CommandRejectedException;
import java.io.IOException;
import java.util.List;

/**
 * Deletes all consumer groups of a stream without loading them, by appending an empty snapshot to
 * the {@link GroupRequestLog}, the log from which their state is rebuilt. A later load starts at
 * that snapshot, and a node that has the groups in memory adopts it.
 */
final class AllGroupsDeleter {
    private static final int MAX_ATTEMPTS = 100;

    private AllGroupsDeleter() {}

    /** Blocks until the deletion is committed. Returns false if the stream does not exist. */
    static boolean run(Node node, StreamId id, long nowMillis) throws IOException {
        GroupStreamView stream = GroupStreamView.find(node, id);
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            stream.refreshFromLeader();
            if (stream.logEnd() == 0) {
                return stream.exists();
            }
            if (!(BlockingAppend.append(node, appendOf(stream, nowMillis))
                    instanceof AppendResult.Refused(var failure))) {
                return true;
            }
            if (!(failure instanceof Failure.WrongExpectedVersion)) {
                throw new CommandRejectedException(failure);
            }
        }
        throw new CommandRejectedException(
                "TRYAGAIN the consumer groups of '%s' keep changing: stop their consumers first"
                        .formatted(id));
    }

    /**
     * Another node may be about to append a snapshot of the log so far. The empty batch makes the
     * empty snapshot cover more of the log than that one, so every node prefers it.
     */
    private static Command.AppendMany appendOf(GroupStreamView stream, long nowMillis) {
        long end = stream.logEnd();
        byte[] batch = new GroupRequestBatch(nowMillis, /* maxDeliveries= */ 0, List.of()).encode();
        byte[] snapshot = new StreamGroupsState(end + 1, new GroupStateMachine()).encode();
        return new Command.AppendMany(
                stream.key(),
                List.of(
                        eventOf(stream, StoredGroupRequestLog.REQUESTS, end, batch),
                        eventOf(stream, StoredGroupRequestLog.SNAPSHOT, end + 1, snapshot)));
    }

    private static NewEvent eventOf(
            GroupStreamView stream, byte[] name, long version, byte[] payload) {
        return new NewEvent(
                stream.logId(),
                name,
                /* id= */ null,
                ExpectedVersion.at(version - 1),
                NewEvent.NOW,
                payload,
                /* metadata= */ new byte[0]);
    }
}
