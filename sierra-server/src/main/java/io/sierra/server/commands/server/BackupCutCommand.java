package io.sierra.server.commands.server;

import io.sierra.cluster.consistency.ConsistentCut;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.EventLoopCommand;
import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.bucket.EventTimestampClock;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.LostEventRange;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * {@code ECUT}: gives a backup tool a consistent point to read up to, namely the committed end of
 * every partition at one instant.
 *
 * <p>{@code ECUT GONE} lists the expired events in a range, {@code ECUT LOST} describes an accepted
 * data loss, and {@code ECUT FRACTIONS} lists the fractions of a millisecond that other replies
 * omit from event times. {@link BackupMonitoringSubcommands} has the subcommands for monitoring.
 */
final class BackupCutCommand extends EventLoopCommand {
    private static final String NO_PERMISSION =
            "NOPERM a backup needs permission to read all streams: grant %R~* and %R~$users";

    /** Maximum number of events in a reply to ECUT FRACTIONS. */
    private static final int MAX_FRACTIONS = 1_000;

    /** Runs off the event loop and returns the continuation that writes the reply. */
    interface BlockingRead {
        Runnable run() throws IOException;
    }

    @Override
    protected void answer(Arguments request, CommandDispatcher client) {
        User limits = client.permissions().userIfRestricted();
        boolean isDone =
                2 <= request.count() && request.count() <= 4 && request.isKeyword(1, "DONE");
        boolean retires = request.count() == 3 && request.isKeyword(1, "RETIRE");
        boolean expects = request.count() == 3 && request.isKeyword(1, "EXPECT");
        boolean listsExpired = request.count() == 5 && request.isKeyword(1, "GONE");
        boolean listsFractions = request.count() == 5 && request.isKeyword(1, "FRACTIONS");
        boolean describesLoss = request.count() == 4 && request.isKeyword(1, "LOST");
        boolean seals = request.count() == 4 && request.isKeyword(1, "SEAL");
        boolean skipsUnavailable = request.count() == 2 && request.isKeyword(1, "AVAILABLE");
        if (request.count() > 1
                && !isDone
                && !retires
                && !expects
                && !seals
                && !skipsUnavailable
                && !listsExpired
                && !describesLoss
                && !listsFractions) {
            throw new CommandRejectedException(
                    "ERR syntax error, expected ECUT [AVAILABLE|DONE], or ECUT GONE|FRACTIONS"
                            + " <partition> <start> <end>, or ECUT LOST <partition> <sequence>,"
                            + " or ECUT RETIRE|EXPECT <kind>, or ECUT SEAL <history> <time>");
        }
        if (limits != null && !limits.mayReadAllStreamsAndUsers()) {
            throw new CommandRejectedException(NO_PERMISSION);
        }
        if (describesLoss) {
            int partitionId = partitionIn(request, client);
            long sequence = number(request, 3, "sequence", Long.MAX_VALUE);
            beginCurrentRead(client, partitionId, () -> findLoss(client, partitionId, sequence));
        } else if (listsExpired || listsFractions) {
            int partitionId = partitionIn(request, client);
            long first = number(request, 3, "start", Long.MAX_VALUE);
            long end = number(request, 4, "end", Long.MAX_VALUE);
            beginCurrentRead(
                    client,
                    partitionId,
                    () ->
                            listsExpired
                                    ? findExpired(client, partitionId, first, end)
                                    : findFractions(client, partitionId, first, end));
        } else if (seals) {
            SealSubcommand.begin(request, client);
        } else if (isDone) {
            BackupMonitoringSubcommands.done(request, client);
        } else if (retires) {
            BackupMonitoringSubcommands.retire(request, client);
        } else if (expects) {
            BackupMonitoringSubcommands.expect(request, client);
        } else {
            beginRead(client, () -> takeSnapshot(client, skipsUnavailable));
        }
    }

    /** Reads a partition once it is current, unless the connection reads locally. */
    private static void beginCurrentRead(
            CommandDispatcher client, int partitionId, BlockingRead read) {
        boolean isLocal = client.session().readsLocally();
        beginRead(
                client,
                () -> {
                    Failure failure = isLocal ? null : client.node().awaitLatestEnd(partitionId);
                    return failure == null
                            ? read.run()
                            : () -> {
                                throw new CommandRejectedException(failure);
                            };
                });
    }

    static void beginRead(CommandDispatcher client, BlockingRead read) {
        client.asyncCommand()
                .beginBlocking(() -> {
                    try {
                        return read.run();
                    } catch (IOException | RuntimeException e) {
                        String problem = "TRYAGAIN " + e.getMessage();
                        return () -> client.connection().replyError(problem);
                    }
                });
    }

    private static int partitionIn(Arguments request, CommandDispatcher client) {
        return (int)
                number(request, 2, "partition", client.node().partitioning().partitionCount() - 1);
    }

    static long number(Arguments request, int index, String name, long max) {
        try {
            long number = Long.parseLong(request.text(index));
            if (0 <= number && number <= max) {
                return number;
            }
        } catch (NumberFormatException _) {
            // Reported by the exception below.
        }
        throw new CommandRejectedException(
                "INVALIDARG %s must be a number from 0 to %d".formatted(name, max));
    }

    /** Finds the expired events in a range, up to this node's watermark. */
    private static Runnable findExpired(
            CommandDispatcher client, int partitionId, long first, long end) throws IOException {
        EventReader reader = client.node().reader();
        long known = Math.min(end, reader.watermark(partitionId));
        ExpiredRange expired = reader.expiredRange(partitionId, first, known);
        return () -> write(expired, client.replyWriter());
    }

    private static Runnable findLoss(CommandDispatcher client, int partitionId, long sequence)
            throws IOException {
        if (client.node().failureOf(partitionId) instanceof Failure.PartitionUnreachable unknown) {
            return () -> {
                throw new CommandRejectedException(unknown);
            };
        }
        EventReader reader = client.node().reader();
        LostEventRange loss =
                sequence < reader.watermark(partitionId)
                        ? reader.lostRange(partitionId, sequence)
                        : null;
        return loss == null
                ? () -> client.replyWriter().writeNull()
                : () -> writeLoss(loss, client.replyWriter());
    }

    private static void writeLoss(LostEventRange loss, RespWriter out) {
        out.writeMapHeader(3);
        out.writeField("start", loss.firstSequence());
        out.writeField("end", loss.endSequence());
        out.writeBulkString("versions");
        out.writeArrayHeader(3 * loss.versions().size());
        for (LostEntries.Versions lost : loss.versions()) {
            out.writeBulkString(new UUID(lost.keyHigh(), lost.keyLow()).toString());
            out.writeInteger(lost.firstVersion());
            out.writeInteger(lost.count());
        }
    }

    /** Finds the sequence and fraction of each of the first events in a range. */
    private static Runnable findFractions(
            CommandDispatcher client, int partitionId, long first, long end) throws IOException {
        if (client.node().failureOf(partitionId) instanceof Failure.PartitionUnreachable unknown) {
            return () -> {
                throw new CommandRejectedException(unknown);
            };
        }
        List<Long> pairs = new ArrayList<>();
        EventReader reader = client.node().reader();
        long known = Math.min(end, reader.watermark(partitionId));
        if (first < known) {
            var _ =
                    reader.scanPartition(
                            partitionId,
                            new ScanRange(
                                    first, known - 1, /* isBackwards= */ false, EventSelection.ALL),
                            MAX_FRACTIONS,
                            known,
                            event -> {
                                pairs.add(event.partitionSequence());
                                pairs.add(
                                        (long)
                                                EventTimestampClock.subMillisNanosOf(
                                                        event.timestampNanos()));
                                return true;
                            });
        }
        return () -> {
            RespWriter out = client.replyWriter();
            out.writeArray(pairs, out::writeInteger);
        };
    }

    private static void write(ExpiredRange expired, RespWriter out) {
        out.writeMapHeader(3);
        out.writeField("end", expired.endSequence());
        out.writeField("lost", expired.lostSequence());
        out.writeBulkString("last_versions");
        out.writeArrayHeader(expired.lastVersions().size());
        for (ExpiredRange.LastVersion last : expired.lastVersions()) {
            out.writeMapHeader(3);
            out.writeField("sequence", last.sequence());
            out.writeField(
                    "stream_hash", new UUID(last.stream().high(), last.stream().low()).toString());
            out.writeField("version", last.version());
        }
    }

    /** Takes the snapshot, which involves other nodes. */
    private static Runnable takeSnapshot(CommandDispatcher client, boolean skipsUnavailable)
            throws IOException {
        Path directory = client.node().storeStatus().dataDirectory();
        RestoreStatusFields restore =
                skipsUnavailable
                        ? RestoreStatusFields.of(client.node(), directory)
                        : RestoreStatusFields.NONE;
        ConsistentCut snapshot = client.node().takeCut(skipsUnavailable);
        Map<String, UUID> ids = new TreeMap<>();
        // A restored cluster has a new store id, on which all nodes agree.
        if (client.node().cluster() == null) {
            HistoryIdFile.HISTORY.read(directory).ifPresent(id -> ids.put("history", id));
        }
        if (skipsUnavailable) {
            HistoryIdFile.LOSS.read(directory).ifPresent(id -> ids.put("loss", id));
        }
        return () -> write(snapshot, ids, /* addsTime= */ skipsUnavailable, restore, client);
    }

    /**
     * Writes the reply to ECUT. If the store uses newer format features, the reply names the store
     * id differently, so that older backup tools fail instead of making an incomplete backup.
     */
    private static void write(
            ConsistentCut snapshot,
            Map<String, UUID> ids,
            boolean addsTime,
            RestoreStatusFields restore,
            CommandDispatcher client) {
        RespWriter out = client.replyWriter();
        Set<String> features = new TreeSet<>(snapshot.features());
        features.removeAll(FormatFeatures.UNLISTED);
        features.remove(FormatFeatures.COMPRESSED); // the backup tool writes plain segments
        out.writeMapHeader(
                (features.isEmpty() ? 5 : 6) + ids.size() + (addsTime ? 1 : 0) + restore.count());
        out.writeField(features.isEmpty() ? "store_id" : "store", snapshot.storeId().toString());
        if (!features.isEmpty()) {
            out.writeField("features", features);
        }
        out.writeField("segment_size_bytes", snapshot.segmentSizeBytes());
        out.writeField("num_buckets", client.node().partitioning().bucketCount());
        out.writeField("one_instant", snapshot.isOfOneInstant());
        out.writeBulkString("ends");
        out.writeArray(snapshot.ends(), out::writeInteger);
        ids.forEach((name, id) -> out.writeField(name, id.toString()));
        restore.write(out);
        if (addsTime) {
            out.writeField("time", Instant.now().toEpochMilli());
        }
    }
}
