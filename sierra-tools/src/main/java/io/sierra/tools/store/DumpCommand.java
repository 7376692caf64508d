package io.sierra.tools.store;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.config.HostEnvironment;
import io.sierra.server.config.SettingsException;
import io.sierra.storage.check.StoreFiles;
import io.sierra.tools.ProgressBar;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code sierradb dump}: prints the contents of segment files. */
@Command(
        name = "dump",
        description = {
            "Print frames or events directly from the files of a store.",
            "The command prints the frames of a segment file or a bucket, or the events of a"
                    + " partition or a stream. You can run it while a server is running.",
            "Expired events and the contents of erased events are omitted, even before compaction."
                    + " The command verifies every checksum and marks corrupt data in the output."
        },
        exitCodeList = {
            "0:Success.",
            "1:The command failed or found corruption.",
            "2:Invalid usage."
        },
        footer = {
            "  sierradb dump buckets/00000/segments/0000000003/data.evts --events",
            "  sierradb dump --bucket 0 --segment 3 --from 4096 --to 8192",
            "  sierradb dump --partition 7 --from 1000 --to 1010 --json",
            "  sierradb dump --stream user-123 --dir /var/lib/sierradb",
            "  sierradb dump --partition 7 --from 1000 --for-import > events.jsonl"
        })
final class DumpCommand extends AbstractDataDirectoryCommand {
    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            description =
                    "Segment file to print. The file can be in a store, in a backup or anywhere"
                            + " else.")
    private @Nullable Path file;

    @Option(names = "--bucket", paramLabel = "N", description = "Print the frames of this bucket.")
    private @Nullable Integer bucket;

    @Option(
            names = "--segment",
            paramLabel = "N",
            description = "Print only this segment of the bucket.")
    private @Nullable Integer segment;

    @Option(
            names = "--partition",
            paramLabel = "N",
            description = "Print the events of this partition.")
    private @Nullable Integer partition;

    @Option(names = "--stream", paramLabel = "ID", description = "Print the events of this stream.")
    private @Nullable String stream;

    @Option(
            names = "--partition-key",
            paramLabel = "UUID",
            description =
                    "Partition key of the stream, if the stream does not use its default key.")
    private @Nullable UUID partitionKey;

    @Option(
            names = "--from",
            paramLabel = "N",
            defaultValue = "0",
            description =
                    "First file offset, partition sequence or stream version to print. Default:"
                            + " ${DEFAULT-VALUE}.")
    private long from;

    @Option(
            names = "--to",
            paramLabel = "N",
            description =
                    "Last file offset, partition sequence or stream version to print (inclusive).")
    private long to = Long.MAX_VALUE;

    @Option(names = "--events", description = "Also print the events in each frame.")
    private boolean events;

    @Option(names = "--json", description = "Print one JSON object per line.")
    private boolean json;

    @Option(
            names = "--for-import",
            description =
                    "Print the events of a partition or a stream in the input format of the import"
                            + " command.")
    private boolean forImport;

    DumpCommand(HostEnvironment host) {
        super(host);
    }

    @Override
    public Integer call() throws IOException, SettingsException {
        checkSelection();
        PrintWriter out = out();
        ReadProgressBar progress =
                new ReadProgressBar(progressBesideOutput(ProgressBar.Unit.BYTES));
        SegmentDumper dump =
                new SegmentDumper(
                        printerTo(out), new SegmentDumper.Range(from, to), events, progress);
        if (file != null) {
            dump.file(
                    inWorkingDirectory(file),
                    hasDirOption() ? dataDirectory() : null,
                    this::warnAboutIsolatedFile);
        } else {
            try (StoreFiles store = openStore()) {
                MissingPartitionsWarning.print(store, err());
                dumpStore(dump, store);
            }
        }
        progress.end();
        return dump.foundCorruption() ? 1 : 0;
    }

    private void warnAboutIsolatedFile() {
        PrintWriter err = err();
        err.println(
                "note: the file is not in a store or backup target, so only its own tombstones"
                        + " apply; specify its store with --dir");
    }

    private SegmentFramePrinter printerTo(PrintWriter out) throws IOException {
        if (forImport) {
            return new ImportFormatPrinter(out, /* isOfStream= */ stream != null);
        }
        return json ? new JsonFramePrinter(out) : new TextFramePrinter(out);
    }

    private void checkSelection() {
        long selections = Stream.of(file, bucket, partition, stream).filter(o -> o != null).count();
        if (selections != 1) {
            throw wrongUsage("specify exactly one of FILE, --bucket, --partition and --stream");
        }
        if (segment != null && bucket == null) {
            throw wrongUsage("--segment requires --bucket");
        }
        if (forImport && partition == null && stream == null) {
            throw wrongUsage("--for-import requires --partition or --stream");
        }
        if (partitionKey != null && stream == null) {
            throw wrongUsage("--partition-key requires --stream");
        }
        requireAtLeast("--from", from, 0);
        requireAtLeast("--to", to, from);
    }

    private void dumpStore(SegmentDumper dump, StoreFiles store) throws IOException {
        if (bucket != null) {
            requireBelow("--bucket", bucket, store.metadata().bucketCount());
            dump.bucket(store, bucket, segment);
        } else if (partition != null) {
            requireBelow("--partition", partition, store.metadata().partitionCount());
            dump.partition(store, partition);
        } else if (stream != null) {
            StreamId id = streamId(stream);
            dump.stream(
                    store,
                    id,
                    partitionKey == null
                            ? store.metadata().partitionKeyRule().keyOf(id)
                            : PartitionKey.of(partitionKey));
        }
    }

    private StreamId streamId(String text) {
        try {
            return StreamId.of(text);
        } catch (IllegalArgumentException e) {
            throw wrongUsage("--stream: " + e.getMessage());
        }
    }
}
