package io.sierra.tools.store;

import io.sierra.storage.archive.ArchiveIntentLog;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.OsGeneratedFileFilter;
import io.sierra.storage.io.PackedSegmentFile;
import io.sierra.storage.read.TextSearch;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One search for a text in all files of a store, which a running server may change. */
final class StoreFileSearch {
    private static final int MAX_LISTINGS = 10;

    /** The key distinguishes a file from its replacement at the same path. */
    private record ListedFile(Path path, @Nullable Object key) {}

    private final StoreFiles store;
    private final TextSearch text;
    private final ReadProgressBar progress;
    private final Consumer<Path> onMatch;
    private final BiConsumer<String, IOException> onFailure;
    private final Set<ListedFile> searched = new HashSet<>();
    private final Set<String> failed = new HashSet<>();
    private boolean hasVanishedFiles;

    StoreFileSearch(
            StoreFiles store,
            String text,
            ReadProgressBar progress,
            Consumer<Path> onMatch,
            BiConsumer<String, IOException> onFailure) {
        this.store = store;
        this.text = new TextSearch(text);
        this.progress = progress;
        this.onMatch = onMatch;
        this.onFailure = onFailure;
    }

    /** Returns the number of files. Lists the store repeatedly, to find files that have moved. */
    int run() throws IOException {
        searchNewFiles();
        for (int listings = 1; listings < MAX_LISTINGS; listings++) {
            hasVanishedFiles = false;
            searchNewFiles();
            if (!hasVanishedFiles) {
                return searched.size();
            }
        }
        throw new IOException(
                "the store's files change too often: stop the server, and repeat the command");
    }

    private void searchNewFiles() throws IOException {
        Map<ListedFile, Long> sizes = new LinkedHashMap<>();
        list(Path.of(store.describe("")), sizes);
        for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
            try {
                for (String coldFile : ArchiveIntentLog.existingFiles(store.device(), bucketId)) {
                    list(Path.of(coldFile), sizes);
                }
                checkHeaders(bucketId);
            } catch (IOException e) {
                handle("bucket " + bucketId, e);
            }
        }
        sizes.keySet().removeAll(searched);
        sizes.values().forEach(progress::addPlannedBytes);
        sizes.forEach((file, size) -> {
            try {
                if (contains(file.path)) {
                    onMatch.accept(file.path);
                }
                searched.add(file);
            } catch (IOException e) {
                onUnreadable(file.path, e);
            }
            progress.accept(size);
        });
    }

    /** A compressed segment without a valid header would be searched as plain bytes. */
    private void checkHeaders(int bucketId) throws IOException {
        for (SegmentFile segment : store.segments(bucketId)) {
            if (segment.kind() == SegmentFile.Kind.SEALED) {
                var _ = store.header(segment.id());
            }
        }
    }

    /** Includes links without a target, so that opening them reports the failure. */
    private void list(Path start, Map<ListedFile, Long> sizes) throws IOException {
        Files.walkFileTree(
                start,
                Set.of(FileVisitOption.FOLLOW_LINKS),
                Integer.MAX_VALUE,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                        if (!attributes.isOther()) {
                            sizes.put(
                                    new ListedFile(file, attributes.fileKey()), attributes.size());
                        }
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFileFailed(Path file, IOException cause) {
                        onUnreadable(file, cause);
                        return FileVisitResult.CONTINUE;
                    }
                });
    }

    /**
     * The trash or a deleted file on NFS may hold the text, so foreign files are searched too. Many
     * are readable only by root, which is no failure.
     */
    private void onUnreadable(Path path, IOException cause) {
        Path root = Path.of(store.describe(""));
        if (!path.startsWith(root)
                || !OsGeneratedFileFilter.isOsGeneratedKey(root.relativize(path).toString())) {
            handle(path.toString(), cause);
        }
    }

    private boolean contains(Path path) throws IOException {
        Path root = Objects.requireNonNull(path.getRoot());
        Device device = store.device().openExternalDirectory(root.toString());
        // Temporary and quarantined copies of a segment have other names.
        try (DeviceFile file =
                PackedSegmentFile.wrapIfPacked(
                        device.openForReading(root.relativize(path).toString()))) {
            // The stored bytes of a compressed file include its dictionary.
            if (text.matchesFile(file.physicalFile())
                    || (file.compressedSegment() != null && text.matchesFile(file))) {
                return true;
            }
            if (file.hadDecompressionErrors()) {
                throw new IOException("a compressed record is corrupt; run sierradb verify");
            }
            return false;
        }
    }

    private void handle(String subject, IOException cause) {
        if (cause instanceof NoSuchFileException) {
            hasVanishedFiles = true;
        } else if (failed.add(subject)) {
            onFailure.accept(subject, cause);
        }
    }
}
