package io.sierra.tools.store;

import io.sierra.backup.BackupTarget;
import io.sierra.backup.DivergedStoreException;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.continuous.ContinuousBackup;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.remote.RemoteBackupSource;
import io.sierra.tools.remote.RemoteServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a continuous backup: copies a server's new events to the backup target, once or at an
 * interval.
 */
final class ContinuousBackupRunner implements AutoCloseable {
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(30);
    private static final Executor BACKGROUND =
            task -> Thread.ofPlatform().daemon().name("sierra-backup-fold").start(task);

    private final RemoteServer server;
    private final ContinuousBackup backup;
    private final BackupOverwriteGuard guard;
    private final Supplier<BackupProgress> progress;
    private final PrintWriter out;
    private final PrintWriter err;

    /** Null after a failure, because another store may then answer at the address. */
    private @Nullable RemoteBackupSource connection;

    private Duration pacingInterval = Duration.ZERO;

    /** The listener of the last attempt to add a recovery point. */
    private BackupProgress listener;

    ContinuousBackupRunner(
            RemoteServer server,
            RemoteBackupSource connection,
            ContinuousBackup backup,
            BackupOverwriteGuard guard,
            Supplier<BackupProgress> progress,
            PrintWriter out,
            PrintWriter err) {
        this.server = server;
        this.connection = connection;
        this.backup = backup;
        this.guard = guard;
        this.progress = progress;
        this.listener = progress.get();
        this.out = out;
        this.err = err;
    }

    /**
     * Adds one recovery point, checks the target, and returns true if the point is complete.
     *
     * @param interval when monitoring should expect the next point; zero if none is due
     */
    boolean runOnce(Duration interval) throws IOException {
        long start = System.nanoTime();
        ContinuousBackup.Point point;
        try {
            point = advance(Runnable::run);
        } catch (IOException e) {
            if (!BackupTarget.isDiskFullMessage(e.getMessage())) {
                throw e;
            }
            point = advance(Runnable::run); // the failure has started the pruning
        }
        if (!backup.runMaintenance(Runnable::run, progress.get())) {
            point = advance(Runnable::run);
        }
        print(point);
        if (listener.isIncomplete()) {
            return false;
        }
        connected().noteRecoveryPoint(since(start), interval);
        return true;
    }

    /** Runs until the thread is interrupted, or until the target rejects the store. */
    void follow(Duration interval) throws IOException, InterruptedException {
        pacingInterval = interval;
        connected().paceReads(interval);
        boolean isAnnounced = false;
        int failures = 0;
        int failedPauses = 0;
        while (true) {
            long start = System.nanoTime();
            try {
                boolean wasIncomplete = listener.isIncomplete();
                ContinuousBackup.Point point = advance(BACKGROUND);
                // Withholding the report raises the alert on the age of the recovery point.
                if (maintain(BACKGROUND)
                        && !backup.isMaintenanceOverdue()
                        && !listener.isIncomplete()) {
                    connected().noteRecoveryPoint(since(start), interval);
                }
                if (!isAnnounced || failures > 0 || wasIncomplete != listener.isIncomplete()) {
                    print(point);
                }
                isAnnounced = true;
                failures = 0;
                failedPauses = connected().wasLastCutOfOneInstant() ? 0 : failedPauses + 1;
            } catch (DivergedStoreException e) {
                throw e;
            } catch (IOException | CommandFailedException e) {
                if (!isAnnounced && e instanceof FileSystemException) {
                    throw e; // such as a directory without write permission
                }
                warn("", e);
                close();
                failures++;
            }
            Thread.sleep(period(interval, Math.max(failures, failedPauses)).minus(since(start)));
        }
    }

    /** Backs off after repeated failures, because a cut delays commits while a node hangs. */
    private static Duration period(Duration interval, int failures) {
        return Collections.max(
                List.of(
                        interval,
                        Collections.min(List.of(interval.multipliedBy(failures), MAX_BACKOFF))));
    }

    private ContinuousBackup.Point advance(Executor maintenance) throws IOException {
        RemoteBackupSource source = connected();
        BackupProgress earlier = listener;
        listener = progress.get();
        listener.continueAfter(earlier);
        try {
            ContinuousBackup.Point point =
                    backup.backUpNewEvents(
                            source.cut().store(), source.history(), source, listener);
            guard.onRecoveryPoint();
            RecoveryPoints.describeClockSkew(point.time()).ifPresent(listener::onIncomplete);
            return point;
        } catch (DivergedStoreException e) {
            if (guard.sealIfReplaced(source)) {
                err.printf(
                        "sierradb: a restored store has replaced this store, which is now"
                                + " sealed and rejects appends. If that takeover was a"
                                + " mistake, run ERESTORE UNSEAL, and take the target"
                                + " back%n");
            }
            throw e;
        } catch (IOException e) {
            var _ = maintain(maintenance); // a full target accepts deltas only after pruning
            throw e;
        } finally {
            var _ = listener.end();
        }
    }

    /**
     * Returns false if the target is damaged. Other failures do not endanger the recovery point.
     */
    private boolean maintain(Executor executor) {
        try {
            return backup.runMaintenance(executor, progress.get());
        } catch (IOException e) {
            warn("cannot fold or prune the backups: ", e);
            return true;
        }
    }

    private RemoteBackupSource connected() throws IOException {
        if (connection == null) {
            connection = new RemoteBackupSource(server);
            guard.admit(connection);
            connection.paceReads(pacingInterval);
        }
        return connection;
    }

    private static Duration since(long startNanos) {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    private void print(ContinuousBackup.Point point) {
        out.printf(
                "recovery point %s: %,d events%s%n",
                point.time(),
                point.events(),
                listener.isIncomplete() ? "; not reported to monitoring" : "");
    }

    private void warn(String context, Exception cause) {
        err.printf(
                "sierradb: %s%s; retrying%n",
                context, cause instanceof FileSystemException ? cause : cause.getMessage());
    }

    @Override
    public void close() {
        if (connection != null) {
            connection.close();
            connection = null;
        }
    }
}
