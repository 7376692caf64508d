package io.sierra.tools.remote;

import io.sierra.server.config.HostAndPort;
import io.sierra.tools.ToolCommand;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Base class of the subcommands that connect to a running server. */
public abstract class AbstractRemoteCommand extends ToolCommand {
    @Option(
            names = "--address",
            paramLabel = "HOST:PORT",
            converter = ServerAddressConverter.class,
            description = "Address of the server. Default: ${DEFAULT-VALUE}.")
    private HostAndPort address = ServerAddressConverter.DEFAULT;

    @Mixin private ServerConnectionOptions options = new ServerConnectionOptions();

    private @Nullable RemoteServer server;

    /** Returns the server's address, credentials and TLS settings from the command line. */
    protected final RemoteServer server() {
        if (server == null) {
            server = options.at(address);
        }
        return server;
    }
}
