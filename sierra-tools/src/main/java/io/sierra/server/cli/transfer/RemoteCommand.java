package io.sierra.server.cli.transfer;

import io.sierra.server.cli.tool.ToolCommand;
import io.sierra.server.config.HostAndPort;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Base class of the subcommands that connect to a running server. */
public abstract class RemoteCommand extends ToolCommand {
    @Option(
            names = "--address",
            paramLabel = "HOST:PORT",
            converter = ServerAddress.class,
            description = "Address of the server. Default: ${DEFAULT-VALUE}.")
    private HostAndPort address = ServerAddress.DEFAULT;

    @Mixin private ServerOptions options = new ServerOptions();

    private @Nullable RemoteServer server;

    /** Returns the server's address, credentials and TLS settings from the command line. */
    protected final RemoteServer server() {
        if (server == null) {
            server = options.at(address);
        }
        return server;
    }
}
