package io.sierra.server.commands.server;

import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.meta.BackupKind;
import io.sierra.storage.meta.BackupTimestampFiles;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Executes {@code ECUT DONE}, {@code ECUT EXPECT} and {@code ECUT RETIRE}, with which backup tools
 * report completed, expected and discontinued backups. The server records them in {@link
 * BackupTimestampFiles} for monitoring.
 */
final class BackupMonitoringSubcommands {
    private BackupMonitoringSubcommands() {}

    private interface Update {
        void applyTo(BackupTimestampFiles times) throws IOException;
    }

    static void done(Arguments request, CommandDispatcher client) {
        if (request.count() == 2) {
            begin(client, times -> times.recordSuccess(BackupKind.ADDRESS, Instant.now()));
            return;
        }
        Duration age = duration(request, 2, "age");
        Duration interval = request.count() == 4 ? duration(request, 3, "interval") : null;
        begin(client, times -> recordPoint(times, Instant.now().minus(age), interval));
    }

    /**
     * Only a positive interval announces a continuous backup.
     *
     * @param interval zero for a single delta; null if omitted, which leaves the kind unknown
     */
    private static void recordPoint(
            BackupTimestampFiles times, Instant point, @Nullable Duration interval)
            throws IOException {
        if (interval != null && interval.isPositive()) {
            times.recordInterval(interval);
            times.recordSuccess(BackupKind.CONTINUOUS, point);
        } else if (times.lastBackupTime(BackupKind.CONTINUOUS).isPresent()) {
            times.recordSuccess(BackupKind.CONTINUOUS, point);
        } else if (interval != null) {
            times.recordSuccess(BackupKind.ADDRESS, point);
        } else {
            times.recordSuccess(point);
        }
    }

    static void expect(Arguments request, CommandDispatcher client) {
        BackupKind kind = kindIn(request);
        begin(client, times -> times.markExpected(kind));
    }

    static void retire(Arguments request, CommandDispatcher client) {
        BackupKind kind = kindIn(request);
        begin(client, times -> times.markRetired(kind, Instant.now()));
    }

    private static BackupKind kindIn(Arguments request) {
        for (BackupKind kind : BackupKind.values()) {
            if (request.isKeyword(2, kind.name())) {
                return kind;
            }
        }
        throw new CommandRejectedException("INVALIDARG kind must be continuous, address or dir");
    }

    private static Duration duration(Arguments request, int index, String name) {
        return Duration.ofMillis(BackupCutCommand.number(request, index, name, Integer.MAX_VALUE));
    }

    private static void begin(CommandDispatcher client, Update update) {
        client.asyncCommand().beginBlocking(() -> apply(client, update));
    }

    private static Runnable apply(CommandDispatcher client, Update update) {
        try {
            update.applyTo(new BackupTimestampFiles(client.node().storeStatus().dataDirectory()));
            return client::replyOk;
        } catch (IOException e) {
            String problem = "ERR cannot record the time of the backup: " + e.getMessage();
            return () -> client.connection().replyError(problem);
        }
    }
}
