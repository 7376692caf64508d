package io.sierra.server.cli;

import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.config.internal.ServerConfig;
import java.net.InetSocketAddress;

/** Starts a server. Separates the command line from all that it starts. */
interface ServerLauncher {

    /** Prepares what needs no settings, on a thread of its own. */
    default void prepare() {}

    /**
     * Opens the store and listens for clients.
     *
     * @throws CommandFailedException if that is impossible; nothing is left behind then
     */
    RunningServer launch(ServerConfig config);

    interface RunningServer extends AutoCloseable {

        /** Address of the server, with the port that the system chose if any would do. */
        InetSocketAddress address();

        /**
         * Sets the callback for a server that has to be closed and launched again with settings
         * that are gathered anew.
         */
        default void onRestartNeeded(Runnable restart) {}

        /** Completes accepted commands and makes them durable. */
        @Override
        void close();
    }
}
