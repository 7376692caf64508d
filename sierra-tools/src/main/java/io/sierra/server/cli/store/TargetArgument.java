package io.sierra.server.cli.store;

import io.sierra.storage.WrongSettingException;
import io.sierra.storage.backup.internal.targets.TargetLocation;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URL;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Interprets the TARGET of a command: a directory, or an S3 URL. */
final class TargetArgument {
    private static final Pattern URL = Pattern.compile("(?i)[a-z][a-z0-9+.-]+://|s3:");

    private TargetArgument() {}

    static TargetLocation open(String target, UnaryOperator<Path> resolver, @Nullable Path staging)
            throws IOException {
        return open(target, resolver, staging, OutageWait.NONE);
    }

    /** Opens a target whose reads wait for the end of an S3 outage. */
    static TargetLocation openPatiently(
            String target, UnaryOperator<Path> resolver, PrintWriter err) throws IOException {
        return open(
                target,
                resolver,
                /* staging= */ null,
                OutageWait.patient(
                        line -> err.printf("sierradb: %s%n", line).flush(),
                        System::nanoTime,
                        LockSupport::parkNanos));
    }

    private static TargetLocation open(
            String target, UnaryOperator<Path> resolver, @Nullable Path staging, OutageWait outages)
            throws IOException {
        if (target.startsWith("s3://")) {
            return TargetLocation.ofBucket(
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
        return TargetLocation.ofDirectory(resolver.apply(Path.of(target)));
    }
}
