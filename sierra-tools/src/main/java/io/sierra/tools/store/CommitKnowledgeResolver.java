package io.sierra.tools.store;

import io.sierra.backup.CommitKnowledge;
import io.sierra.backup.CommitKnowledge.UnconfirmedNode;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.meta.BackupRequestFiles;
import io.sierra.storage.meta.DirectoryRole;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether {@code backup --dir} can be complete. The files of a cluster node cannot show
 * what the other nodes have acknowledged, so the running node must confirm that it has all events.
 */
final class CommitKnowledgeResolver {
    /** Exceeds the time after which a node gives up. */
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private CommitKnowledgeResolver() {}

    static CommitKnowledge resolve(StoreFiles store, Path directory) throws IOException {
        if (DirectoryRole.of(store.device()).mayRunStandalone()) {
            return new CommitKnowledge.SingleServer();
        }
        if (MissingPartitionsWarning.mayLackPartitions(store)) {
            return new UnconfirmedNode("the node may not replicate every partition");
        }
        try {
            if (store.lockHolder().isEmpty()) {
                return new UnconfirmedNode("the node is stopped");
            }
            Optional<List<Long>> ends = ask(new BackupRequestFiles(directory));
            return ends.isPresent()
                    ? new CommitKnowledge.CurrentNode(ends.get())
                    : new UnconfirmedNode(
                            "the node has not confirmed that it is up to date (see `sierradb"
                                    + " cluster status`)");
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the backup was interrupted");
        } catch (IOException e) {
            return new UnconfirmedNode(
                    "the command needs write permission in %s to ask the node whether it is up to date (%s)"
                            .formatted(directory, e.getMessage()));
        }
    }

    private static Optional<List<Long>> ask(BackupRequestFiles files)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        String id = files.createRequest();
        try {
            while (files.isPending(id) && System.nanoTime() - start < TIMEOUT.toNanos()) {
                Thread.sleep(POLL_INTERVAL);
            }
            return files.readReply(id);
        } finally {
            files.deleteRequest(id);
            files.deleteReply(id);
        }
    }
}
