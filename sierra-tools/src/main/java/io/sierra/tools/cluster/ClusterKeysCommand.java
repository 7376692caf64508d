package io.sierra.tools.cluster;

import static java.util.Objects.requireNonNull;

import io.sierra.cluster.transport.ClusterKeyFile;
import io.sierra.server.config.DataDirectoryOwnership;
import io.sierra.server.config.HostEnvironment;
import io.sierra.storage.io.FileOwnership;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.ToolCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code sierradb cluster keys}: creates the key file with which nodes authenticate each other. */
@Command(
        name = "keys",
        description = {
            "Create the key file that cluster nodes use to authenticate each other.",
            "Copy the file to every node and start each node with `--cluster-keys FILE`. Anyone who"
                + " has the file can join the cluster, so protect the file as you protect the data."
        },
        exitCodeList = {"0:Success.", "1:The command failed.", "2:Invalid usage."},
        footer = "  sierradb cluster keys /etc/sierradb/cluster.keys")
final class ClusterKeysCommand extends ToolCommand {
    @Parameters(
            paramLabel = "FILE",
            description = "Path of the new key file. The file must not exist.")
    private @Nullable Path file;

    @Override
    public Integer call() throws IOException {
        Path target = requireNonNull(file);
        if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            throw new CommandFailedException(
                    target
                            + " already exists and was not overwritten: nodes with the old keys"
                            + " would reject nodes with new keys");
        }
        Path directory = target.toAbsolutePath().getParent();
        if (directory != null && !Files.isDirectory(directory)) {
            throw new CommandFailedException("directory " + directory + " does not exist");
        }
        ClusterKeyFile.create(target);
        DataDirectoryOwnership.applyToNewFiles(
                HostEnvironment.current(), /* configFile= */ null, /* flags= */ Map.of());
        FileOwnership.assignOwner(target);
        out().printf(
                        "created %s: copy this file to all nodes and set cluster.keys to its"
                                + " path%n",
                        target);
        return 0;
    }
}
