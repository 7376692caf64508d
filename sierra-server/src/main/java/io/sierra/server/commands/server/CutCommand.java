package io.sierra.server.commands.server;

import io.sierra.cluster.ConsistentSnapshot;
import io.sierra.server.access.User;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ImmediateCommand;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.Features;
import io.sierra.storage.backup.LastBackup;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiredRange;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * {@code ECUT}: the ends of all partitions at one instant, for a backup; and {@code ECUT DONE},
 * which reports that the backup is complete. {@code ECUT GONE} tells it what has expired.
 */
public final class CutCommand extends ImmediateCommand {
    private static final String NOT_ALL =
            "NOPERM a backup needs permission to read all streams: grant ~* and, for $users,"
                    + " +acl|setuser";

    @Override
    protected void answer(Arguments request, Client client) {
        User limits = client.access().limits();
        boolean isDone = request.count() == 2 && request.is(1, "DONE");
        boolean isGone = request.count() == 5 && request.is(1, "GONE");
        if (request.count() > 1 && !isDone && !isGone) {
            throw new RefusedException(
                    "ERR syntax error, expected ECUT [DONE], or ECUT GONE <partition> <start>"
                            + " <end>");
        }
        if (limits != null && !limits.seesWholeStore()) {
            throw new RefusedException(NOT_ALL);
        }
        if (isGone) {
            int partitionId =
                    (int)
                            number(
                                    request,
                                    2,
                                    "partition",
                                    client.node().partitioning().partitionCount() - 1);
            long first = number(request, 3, "start", Long.MAX_VALUE);
            long end = number(request, 4, "end", Long.MAX_VALUE);
            client.async().beginBlocking(() -> findGone(client, partitionId, first, end));
        } else {
            client.async().beginBlocking(() -> isDone ? note(client) : find(client));
        }
    }

    private static long number(Arguments request, int index, String name, long max) {
        try {
            long number = Long.parseLong(request.text(index));
            if (0 <= number && number <= max) {
                return number;
            }
        } catch (NumberFormatException _) {
            // The exception below covers this too.
        }
        throw new RefusedException(
                "INVALIDARG %s must be a number from 0 to %d".formatted(name, max));
    }

    /** Finds what has expired, as far as this node knows the partition to be confirmed. */
    private static Runnable findGone(Client client, int partitionId, long first, long end) {
        try {
            EventReader reader = client.node().reader();
            long known = Math.min(end, reader.watermark(partitionId));
            ExpiredRange gone = reader.expiredRange(partitionId, first, known);
            return () -> write(gone, client.reply());
        } catch (IOException | RuntimeException e) {
            String problem = "TRYAGAIN " + e.getMessage();
            return () -> client.connection().replyError(problem);
        }
    }

    private static void write(ExpiredRange gone, RespWriter out) {
        out.mapHeader(3);
        out.bulk("end");
        out.integer(gone.endSequence());
        out.bulk("lost");
        out.integer(gone.lostSequence());
        out.bulk("last_versions");
        out.arrayHeader(gone.lastVersions().size());
        for (ExpiredRange.LastVersion last : gone.lastVersions()) {
            out.mapHeader(3);
            out.bulk("sequence");
            out.integer(last.sequence());
            out.bulk("stream_hash");
            out.bulk(new UUID(last.stream().high(), last.stream().low()).toString());
            out.bulk("version");
            out.integer(last.version());
        }
    }

    /** Finds the cut, for which it asks other nodes. */
    private static Runnable find(Client client) {
        try {
            ConsistentSnapshot cut = client.node().consistentSnapshot();
            return () -> write(cut, client);
        } catch (IOException | RuntimeException e) {
            String problem = "TRYAGAIN " + e.getMessage();
            return () -> client.connection().replyError(problem);
        }
    }

    /** Notes the backup beside the store, so that it is known after the next start too. */
    private static Runnable note(Client client) {
        try {
            LastBackup.note(Path.of(client.node().status().directory()), Instant.now());
            return client::replyOk;
        } catch (IOException e) {
            return () ->
                    client.connection()
                            .replyError(
                                    "ERR cannot record the time of the backup: " + e.getMessage());
        }
    }

    /**
     * Writes the cut. The id has another name if the store has features that a copy of its events
     * needs too: programs that do not know it then make no backup, instead of an incomplete one.
     */
    private static void write(ConsistentSnapshot cut, Client client) {
        RespWriter out = client.reply();
        Set<String> features = new TreeSet<>(cut.features());
        features.removeAll(Features.UNLISTED);
        out.mapHeader(features.isEmpty() ? 5 : 6);
        out.bulk(features.isEmpty() ? "store_id" : "store");
        out.bulk(cut.storeId().toString());
        if (!features.isEmpty()) {
            out.bulk("features");
            out.arrayHeader(features.size());
            features.forEach(out::bulk);
        }
        out.bulk("segment_size_bytes");
        out.integer(cut.segmentSizeBytes());
        out.bulk("num_buckets");
        out.integer(client.node().partitioning().bucketCount());
        out.bulk("one_instant");
        out.bool(cut.isOfOneInstant());
        out.bulk("ends");
        out.arrayHeader(cut.ends().size());
        cut.ends().forEach(out::integer);
    }
}
