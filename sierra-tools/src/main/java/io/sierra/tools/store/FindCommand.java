package io.sierra.tools.store;

import io.sierra.server.config.HostEnvironment;
import io.sierra.server.config.SettingsException;
import io.sierra.storage.check.StoreFiles;
import io.sierra.tools.ProgressBar;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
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
final class FindCommand extends AbstractDataDirectoryCommand {
    @Parameters(
            paramLabel = "TEXT",
            description =
                    "Text to find in UTF-8, in any letter case, with or without JSON escapes.")
    private String text = "";

    private int matches;
    private boolean isIncomplete;

    FindCommand(HostEnvironment host) {
        super(host);
    }

    @Override
    public Integer call() throws IOException, SettingsException {
        if (text.isEmpty()) {
            throw wrongUsage("the argument TEXT must not be empty");
        }
        ReadProgressBar progress = new ReadProgressBar(progress(ProgressBar.Unit.BYTES));
        try (StoreFiles store = openStore()) {
            int files =
                    new StoreFileSearch(store, text, progress, this::printMatch, this::printFailure)
                            .run();
            progress.end();
            err().printf(
                            "found the text in %,d of %,d files%s%n",
                            matches, files, isIncomplete ? ", but the search is INCOMPLETE" : "");
            return matches > 0 || isIncomplete ? 1 : 0;
        }
    }

    private void printMatch(Path file) {
        matches++;
        clearProgress();
        out().printf("%s%n", file);
    }

    private void printFailure(String subject, IOException cause) {
        isIncomplete = true;
        clearProgress();
        err().printf(
                        "cannot search %s: %s%n",
                        subject, cause instanceof FileSystemException ? cause : cause.getMessage());
    }
}
