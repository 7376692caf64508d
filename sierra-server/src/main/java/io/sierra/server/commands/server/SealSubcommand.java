package io.sierra.server.commands.server;

import io.sierra.cluster.Node;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.resp.Arguments;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes {@code ECUT SEAL <history> <time>}, with which a backup tells its store that a takeover
 * has replaced the store. The history must match, because the address of the old store may already
 * lead to the new one.
 */
final class SealSubcommand {
    private static final Logger LOG = LoggerFactory.getLogger(SealSubcommand.class);

    private SealSubcommand() {}

    static void begin(Arguments request, CommandDispatcher client) {
        String history = request.text(2);
        long takeoverMillis = BackupCutCommand.number(request, 3, "time", Long.MAX_VALUE);
        BackupCutCommand.beginRead(client, () -> seal(history, takeoverMillis, client));
    }

    private static Runnable seal(String history, long takeoverMillis, CommandDispatcher client)
            throws IOException {
        Node node = client.node();
        if (!historyOf(node).toString().equals(history)) {
            return () -> client.connection().replyError("ERR this store has another history");
        }
        if (node.changeRestoreState(state -> state.withReplacementTime(takeoverMillis))) {
            LOG.error(
                    "the store is sealed and rejects appends, because a restored store took over"
                        + " its backup at {}. If that was a mistake, run ERESTORE UNSEAL, and then"
                        + " `sierradb backup --take-over` with this store's address",
                    Instant.ofEpochMilli(takeoverMillis));
        }
        boolean isSealed = node.restoreState().isSealed();
        return () -> client.replyWriter().writeBoolean(isSealed);
    }

    /** Returns the id by which a continuous backup knows this store. */
    private static UUID historyOf(Node node) throws IOException {
        Optional<UUID> ofRestore =
                node.cluster() == null
                        ? HistoryIdFile.HISTORY.read(node.storeStatus().dataDirectory())
                        : Optional.empty();
        return ofRestore.isPresent()
                ? ofRestore.get()
                : StoreMetadata.storeIdOfLogicalCopy(
                        node.takeCut(/* skipsUnavailable= */ true).storeId());
    }
}
