package io.sierra.tools.store;

import io.sierra.backup.BackupTargetLocation;
import io.sierra.storage.meta.WrongSettingException;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URL;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Opens the backup location that a command's TARGET argument names: a directory, or an S3 URL. */
final class BackupTargetArgument {
    private static final Pattern URL = Pattern.compile("(?i)[a-z][a-z0-9+.-]+://|s3:");

    private BackupTargetArgument() {}

    static BackupTargetLocation open(
            String target, UnaryOperator<Path> resolver, @Nullable Path staging)
            throws IOException {
        return open(target, resolver, staging, S3OutageRetrier.NONE);
    }

    /** Opens a target whose reads wait for the end of an S3 outage. */
    static BackupTargetLocation openPatiently(
            String target, UnaryOperator<Path> resolver, PrintWriter err) throws IOException {
        return open(
                target,
                resolver,
                /* staging= */ null,
                S3OutageRetrier.patient(
                        line -> err.printf("sierradb: %s%n", line),
                        System::nanoTime,
                        LockSupport::parkNanos));
    }

    private static BackupTargetLocation open(
            String target,
            UnaryOperator<Path> resolver,
            @Nullable Path staging,
            S3OutageRetrier outages)
            throws IOException {
        if (target.startsWith("s3://")) {
            return BackupTargetLocation.ofBucket(
                    S3ObjectStore.open(target, S3Clients.fromEnvironment(), outages),
                    resolver.apply(
                            staging == null
                                    ? Path.of(System.getProperty("java.io.tmpdir"))
                                    : staging));
        }
        if (URL.matcher(target).lookingAt()) {
            throw new WrongSettingException(
                    "unsupported TARGET %s: expected a directory or s3://BUCKET/PREFIX"
                            .formatted(target));
        }
        return BackupTargetLocation.ofDirectory(resolver.apply(Path.of(target)));
    }
}
