package io.sierra.tools.store;

import io.sierra.cluster.membership.ClusterStateFile;
import io.sierra.server.config.HostEnvironment;
import io.sierra.server.config.SettingsException;
import io.sierra.server.text.ExceptionMessageSimplifier;
import io.sierra.storage.check.MetadataFileCheck;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreCheckTotals;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.tools.ProgressBar;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code sierradb verify} and {@code sierradb scrub}: read-only checks for corruption. */
final class IntegrityCheckCommands {
    static final int EXIT_CLEAN = 0;
    static final int EXIT_CORRUPT = 1;
    static final int EXIT_NOT_RUN = 3;

    private static final String NO_CORRUPTION = "0:No corruption was found.";
    private static final String CORRUPTION = "1:Corruption was found.";
    private static final String INVALID_USAGE = "2:Invalid usage.";
    private static final String NOT_RUN = "3:The check could not run.";

    private IntegrityCheckCommands() {}

    private abstract static class CheckCommand extends AbstractDataDirectoryCommand {
        @Option(names = "--json", description = "Print the result as one JSON object.")
        private boolean json;

        CheckCommand(HostEnvironment host) {
            super(host);
        }

        abstract long plannedBytes(StoreFiles files) throws IOException;

        abstract StoreCheckTotals check(StoreFiles files, IntegrityCheckReport report)
                throws IOException;

        abstract long bytesPerSecond();

        @Override
        public Integer call() {
            try (StoreFiles files = openStore()) {
                long planned = plannedBytes(files);
                IntegrityCheckReport report =
                        new IntegrityCheckReport(
                                out(),
                                progress(ProgressBar.Unit.BYTES),
                                json,
                                planned,
                                bytesPerSecond());
                return report.end(check(files, report));
            } catch (StorageUnavailableException | SettingsException e) {
                return couldNotRun(e.getMessage());
            } catch (IOException e) {
                return couldNotRun(e.getClass() == IOException.class ? e.getMessage() : e);
            }
        }

        private int couldNotRun(@Nullable Object reason) {
            clearProgress();
            err().println(
                            "sierradb: "
                                    + ExceptionMessageSimplifier.withoutClassNames(
                                            String.valueOf(reason)));
            return EXIT_NOT_RUN;
        }
    }

    @Command(
            name = "verify",
            description = {
                "Check a whole store for corruption: all events, indexes and stream versions.",
                "The command checks every frame, the chain of frames in each partition, every"
                    + " index, stream versions and event ids. It changes nothing, and you can run"
                    + " it while a server is running."
            },
            exitCodeList = {NO_CORRUPTION, CORRUPTION, INVALID_USAGE, NOT_RUN},
            footer = {"  sierradb verify --dir /var/lib/sierradb", "  sierradb verify --json"})
    static final class VerifyCommand extends CheckCommand {
        VerifyCommand(HostEnvironment host) {
            super(host);
        }

        @Override
        long plannedBytes(StoreFiles files) throws IOException {
            return StoreCheck.bytesToVerify(files);
        }

        @Override
        StoreCheckTotals check(StoreFiles files, IntegrityCheckReport report) throws IOException {
            MetadataFileCheck smallFiles = new MetadataFileCheck(files, report);
            smallFiles.checkStore();
            smallFiles.checkDerivedFile("users.acl");
            ClusterStateFile.checkAll(files.device(), smallFiles);
            return new StoreCheck(files, report).verify(StoreCheck.defaultThreadCount());
        }

        @Override
        long bytesPerSecond() {
            return ReadThrottle.UNLIMITED;
        }
    }

    @Command(
            name = "scrub",
            description = {
                "Check only the checksums of segments and indexes, which is faster than verify.",
                "The command reads the segments from the disk, like the background scrub of the"
                    + " server. It changes nothing, and you can run it while a server is running."
            },
            exitCodeList = {NO_CORRUPTION, CORRUPTION, INVALID_USAGE, NOT_RUN},
            footer = {
                "  sierradb scrub --dir /var/lib/sierradb",
                "  sierradb scrub --bytes-per-second 50MB"
            })
    static final class ScrubCommand extends CheckCommand {
        @Option(
                names = "--bytes-per-second",
                paramLabel = "SIZE",
                converter = ByteSizeConverter.class,
                description = "Maximum read rate, for example 50MB. Default: unlimited.")
        private long bytesPerSecond = ReadThrottle.UNLIMITED;

        ScrubCommand(HostEnvironment host) {
            super(host);
        }

        @Override
        long plannedBytes(StoreFiles files) throws IOException {
            return StoreCheck.bytesToScrub(files);
        }

        @Override
        StoreCheckTotals check(StoreFiles files, IntegrityCheckReport report) throws IOException {
            return new StoreCheck(files, report).scrub();
        }

        @Override
        long bytesPerSecond() {
            return bytesPerSecond;
        }
    }
}
