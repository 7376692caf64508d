package io.sierra.server.cli.store;

import io.sierra.server.cli.tool.Progress;
import io.sierra.server.config.Host;
import io.sierra.server.config.SettingsException;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.PackedFile;
import io.sierra.storage.read.TextSearch;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code sierradb find}: lists the files of a store that contain a text. */
@Command(
        name = "find",
        description = {
            "List the files of a store that contain a text, to verify an erasure.",
            "The command reads every file, including erased events that await compaction,"
                + " compressed segments and segments in cold storage. You can run it while a server"
                + " is running."
        },
        exitCodeList = {
            "0:No file contains the text.",
            "1:A file contains the text, or could not be searched.",
            "2:Invalid usage."
        },
        footer = "  sierradb find 'Main Street 5' --dir /var/lib/sierradb")
final class FindCommand extends StoreCommand {
    @Parameters(
            paramLabel = "TEXT",
            description =
                    "Text to find in UTF-8, in any letter case, with or without JSON escapes.")
    private String text = "";

    private int failures;

    FindCommand(Host host) {
        super(host);
    }

    @Override
    public Integer call() throws IOException, SettingsException {
        if (text.isEmpty()) {
            throw wrongUsage("the argument TEXT must not be empty");
        }
        try (StoreFiles store = openStore()) {
            Map<String, Long> sizes = fileSizes(Path.of(store.describe("")));
            ReadProgress progress = new ReadProgress(progress(Progress.Unit.BYTES));
            sizes.values().forEach(progress::plan);
            int matches = 0;
            for (Map.Entry<String, Long> file : sizes.entrySet()) {
                if (contains(store.device(), file.getKey())) {
                    matches++;
                    clearProgress();
                    out().printf("%s%n", store.describe(file.getKey())).flush();
                }
                progress.accept(file.getValue());
            }
            progress.end();
            err().printf(
                            "found the text in %,d of %,d files%s%n",
                            matches,
                            sizes.size(),
                            failures == 0 ? "" : ", but the search is INCOMPLETE")
                    .flush();
            return matches + failures == 0 ? 0 : 1;
        }
    }

    /** Returns the size of each file by its relative path. Includes links without a target. */
    private Map<String, Long> fileSizes(Path root) throws IOException {
        Map<String, Long> sizes = new TreeMap<>();
        Files.walkFileTree(
                root,
                Set.of(FileVisitOption.FOLLOW_LINKS),
                Integer.MAX_VALUE,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                        if (!attributes.isOther()) {
                            sizes.put(root.relativize(file).toString(), attributes.size());
                        }
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFileFailed(Path file, IOException cause) {
                        if (!file.endsWith("lost+found")) { // readable only by root
                            onFailure(file.toString(), cause);
                        }
                        return FileVisitResult.CONTINUE;
                    }
                });
        return sizes;
    }

    private boolean contains(Device device, String path) {
        TextSearch search = new TextSearch(text);
        // Temporary and quarantined copies of a segment have other names.
        try (DeviceFile file = PackedFile.of(device.openForReading(path))) {
            // The stored bytes of a compressed file include its dictionary.
            if (search.isInFile(file.stored())
                    || (file.compression() != null && search.isInFile(file))) {
                return true;
            }
            if (file.hasReplacedBytes()) {
                throw new IOException("a compressed record is corrupt; run sierradb verify");
            }
        } catch (IOException e) {
            onFailure(device.describe(path), e);
        }
        return false;
    }

    private void onFailure(String file, IOException cause) {
        if (!(cause instanceof NoSuchFileException)) { // a running server deletes files
            failures++;
            clearProgress();
            err().printf(
                            "cannot search %s: %s%n",
                            file, cause instanceof FileSystemException ? cause : cause.getMessage())
                    .flush();
        }
    }
}
