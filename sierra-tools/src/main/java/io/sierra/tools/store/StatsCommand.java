package io.sierra.tools.store;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.sierra.server.config.HostEnvironment;
import io.sierra.server.config.SettingsException;
import io.sierra.server.text.ControlCharacters;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.stats.StatsReader;
import io.sierra.storage.stats.StoreStats;
import io.sierra.storage.stats.StoreStats.BucketStats;
import io.sierra.storage.stats.StoreStats.PartitionStats;
import io.sierra.storage.stats.StoreStats.StreamStats;
import io.sierra.tools.ProgressBar;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.function.ToLongFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code sierradb stats}: shows the contents and the size of a store. */
@Command(
        name = "stats",
        description = {
            "Show the number of segments, events and streams in a store, and its size on disk.",
            "The command reads only the indexes and the segments that they do not cover yet. You"
                    + " can run it while a server is running."
        },
        exitCodeList = {"0:Success.", "1:The command failed.", "2:Invalid usage."},
        footer = {"  sierradb stats --dir /var/lib/sierradb", "  sierradb stats --top 50 --json"})
final class StatsCommand extends AbstractDataDirectoryCommand {
    private static final String DEFAULT_TOP = "10";

    @Option(
            names = "--top",
            paramLabel = "N",
            defaultValue = DEFAULT_TOP,
            description = "Number of largest streams to list. Default: ${DEFAULT-VALUE}.")
    private int top;

    @Option(names = "--json", description = "Print the result as one JSON object.")
    private boolean json;

    StatsCommand(HostEnvironment host) {
        super(host);
    }

    @Override
    public Integer call() throws IOException, SettingsException {
        requireAtLeast("--top", top, 0);
        try (StoreFiles store = openStore()) {
            MissingPartitionsWarning.print(store, err());
            ReadProgressBar progress = new ReadProgressBar(progress(ProgressBar.Unit.BYTES));
            progress.addPlannedBytes(StatsReader.plannedBytes(store));
            StoreStats stats = StatsReader.read(store, top, progress);
            progress.end();
            CompressedSegmentStatistics compressed = CompressedSegmentStatistics.of(store);
            if (json) {
                printJson(out(), stats, compressed);
            } else {
                print(out(), stats, compressed);
            }
            return 0;
        }
    }

    private static void printJson(
            PrintWriter out, StoreStats stats, CompressedSegmentStatistics compressed)
            throws JsonProcessingException {
        JsonMapper mapper = JsonMapper.builder().enable(SerializationFeature.INDENT_OUTPUT).build();
        ObjectNode object = mapper.valueToTree(stats);
        out.println(mapper.writeValueAsString(object.putPOJO("compression", compressed)));
    }

    private static void print(
            PrintWriter out, StoreStats stats, CompressedSegmentStatistics compressed) {
        out.printf(
                "store %s: %,d events, %,d streams, %,d segments of %,d bytes%n",
                stats.store().storeId(),
                sum(stats, BucketStats::events),
                sum(stats, BucketStats::streams),
                sum(stats, BucketStats::segments),
                stats.store().segmentSizeBytes());
        if (stats.store().features().contains(FormatFeatures.EXPIRED)) {
            out.println(
                    "streams and data bytes include expired events; event counts include them until"
                            + " compaction");
        }
        if (compressed.segments() > 0) {
            out.printf(
                    "%,d of the segments are compressed: %,d bytes stored, %,d bytes logical%n",
                    compressed.segments(), compressed.storedBytes(), compressed.logicalBytes());
        }
        if (sum(stats, BucketStats::archivedSegments) > 0) {
            out.printf(
                    "%,d of the segments, %,d bytes, are in cold storage%n",
                    sum(stats, BucketStats::archivedSegments),
                    sum(stats, BucketStats::archivedBytes));
        }
        out.printf(
                "%n%6s %9s %14s %12s %15s %15s %13s %13s %13s%n",
                "bucket",
                "segments",
                "events",
                "streams",
                "data bytes",
                "file bytes",
                "index bytes",
                "run bytes",
                "spare bytes");
        for (BucketStats bucket : stats.buckets()) {
            out.printf(
                    "%6d %,9d %,14d %,12d %,15d %,15d %,13d %,13d %,13d%n",
                    bucket.bucketId(),
                    bucket.segments(),
                    bucket.events(),
                    bucket.streams(),
                    bucket.dataBytes(),
                    bucket.fileBytes(),
                    bucket.indexBytes(),
                    bucket.runBytes(),
                    bucket.spareBytes());
            if (!bucket.segmentsWithoutIndex().isEmpty()) {
                out.printf(
                        "       the stream count excludes segments %s, which have no index%n",
                        bucket.segmentsWithoutIndex());
            }
        }
        out.printf("%n%9s %6s %14s%n", "partition", "bucket", "events");
        for (PartitionStats partition : stats.partitions()) {
            out.printf(
                    "%9d %6d %,14d%s%n",
                    partition.partitionId(),
                    partition.bucketId(),
                    partition.events(),
                    partition.corruption().isEmpty() ? "" : "  offline: " + partition.corruption());
        }
        if (!stats.largestStreams().isEmpty()) {
            out.printf("%n%9s %14s  %s%n", "partition", "events", "stream");
        }
        for (StreamStats stream : stats.largestStreams()) {
            out.printf(
                    "%9d %,14d  %s%n",
                    stream.partitionId(), stream.events(), ControlCharacters.escape(stream.name()));
        }
    }

    private static long sum(StoreStats stats, ToLongFunction<BucketStats> value) {
        return stats.buckets().stream().mapToLong(value).sum();
    }
}
