package io.sierra.tools.store;

import io.sierra.server.config.HostEnvironment;
import io.sierra.server.config.SettingsException;
import io.sierra.storage.bucket.BucketReindexer;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.healing.StoreHealer;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.ProgressBar;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code sierradb reindex}: rebuilds the index files of a stopped store. */
@Command(
        name = "reindex",
        description = {
            "Rebuild the indexes of a store from its log.",
            "Stop the server first. You can interrupt the command and run it again, because the old"
                    + " indexes stay in place until the new indexes are complete.",
            "The server automatically rebuilds an index that is missing or corrupt."
        },
        exitCodeList = {
            "0:Success.",
            "1:The command failed, or events are missing from the log.",
            "2:Invalid usage."
        },
        footer = {"  sierradb reindex --dir /var/lib/sierradb", "  sierradb reindex --bucket 0,3"})
final class ReindexCommand extends AbstractDataDirectoryCommand {
    @Option(
            names = "--bucket",
            paramLabel = "N",
            split = ",",
            description = "Rebuild only these buckets. Default: all buckets.")
    private List<Integer> buckets = new ArrayList<>();

    ReindexCommand(HostEnvironment host) {
        super(host);
    }

    private record ReindexPlan(Map<Integer, List<SegmentFile>> sealed) {
        long lengthBytes() {
            return sealed.values().stream()
                    .flatMap(List::stream)
                    .mapToLong(SegmentFile::lengthBytes)
                    .sum();
        }

        long segments() {
            return sealed.values().stream().mapToLong(List::size).sum();
        }
    }

    @Override
    public Integer call() throws IOException, SettingsException {
        PrintWriter out = out();
        try (StoreFiles store = openStore()) {
            buckets.forEach(id -> requireBelow("--bucket", id, store.metadata().bucketCount()));
            lock(store);
            ReindexPlan plan = plan(store);
            ProgressBar progress = progress(ProgressBar.Unit.BYTES);
            Map<Integer, String> offlineReasons = rebuild(store, plan, progress);
            progress.clear();
            offlineReasons.forEach((partition, reason) ->
                    err().printf("partition %d is offline: %s%n", partition, reason));
            out.printf(
                    "rebuilt the indexes of %,d segments in %.1f s%n",
                    plan.segments(), progress.seconds());
            return offlineReasons.isEmpty() ? 0 : 1;
        }
    }

    private ReindexPlan plan(StoreFiles store) throws IOException {
        Map<Integer, List<SegmentFile>> sealed = new TreeMap<>();
        List<Integer> chosen =
                buckets.isEmpty()
                        ? IntStream.range(0, store.metadata().bucketCount()).boxed().toList()
                        : buckets;
        for (int bucketId : chosen) {
            List<SegmentFile> segments = store.segments(bucketId);
            for (SegmentFile segment : segments) {
                if (segment.kind() == Kind.MISSING) {
                    throw new CommandFailedException(
                            store.describe(segment.id().dataFile())
                                    + " is missing: restore it from a backup");
                }
            }
            sealed.put(bucketId, segments.stream().filter(s -> s.kind() == Kind.SEALED).toList());
        }
        return new ReindexPlan(sealed);
    }

    private static Map<Integer, String> rebuild(
            StoreFiles store, ReindexPlan plan, ProgressBar progress) throws IOException {
        Map<Integer, String> offlineReasons = new TreeMap<>();
        long done = 0;
        for (Map.Entry<Integer, List<SegmentFile>> bucket : plan.sealed().entrySet()) {
            try (BucketReindexer reindex =
                    new BucketReindexer(
                            store.device(),
                            store.metadata().storeId(),
                            bucket.getKey(),
                            store.partitionIds(bucket.getKey()))) {
                for (SegmentFile segment : bucket.getValue()) {
                    reindex.rebuild(segment.id().segmentNumber());
                    done += segment.lengthBytes();
                    progress.update(done, (double) done / plan.lengthBytes());
                }
                reindex.finish();
                offlineReasons.putAll(reindex.corruptionByPartition());
                if (store.metadata().features().contains(FormatFeatures.REPLICAS)) {
                    StoreHealer.scheduleHealingAtStartup(
                            store,
                            bucket.getKey(),
                            corruptSegments(store, bucket.getValue(), reindex));
                }
            }
        }
        return offlineReasons;
    }

    private static Set<Integer> corruptSegments(
            StoreFiles store, List<SegmentFile> rebuilt, BucketReindexer reindex)
            throws IOException {
        Set<Integer> corrupt = new TreeSet<>(reindex.corruptSegments());
        for (SegmentFile segment : rebuilt) {
            if (store.headerCorruption(segment.id()) != null) {
                corrupt.add(segment.id().segmentNumber());
            }
        }
        return corrupt;
    }
}
