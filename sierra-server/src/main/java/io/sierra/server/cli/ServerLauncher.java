package io.sierra.server.cli;

import io.sierra.server.config.ServerConfig;
import java.net.InetSocketAddress;

/** Starts a server. Decouples command-line handling from the server implementation. */
interface ServerLauncher {

    /** Starts, in the background, initialization that does not depend on the settings. */
    default void prepare() {}

    /** Opens the store and listens for clients. On failure, releases everything and throws. */
    RunningServer launch(ServerConfig config);

    interface RunningServer extends AutoCloseable {

        /** Returns the bound address, including the actual port if port 0 was configured. */
        InetSocketAddress address();

        /** Sets the callback to run when the server must be relaunched with reloaded settings. */
        default void onRestartNeeded(Runnable restart) {}

        /** Completes accepted commands and makes them durable. */
        @Override
        void close();
    }
}
