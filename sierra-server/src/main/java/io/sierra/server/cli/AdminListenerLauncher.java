package io.sierra.server.cli;

import io.sierra.cluster.Node;
import io.sierra.consumers.streamgroups.StreamGroupLister;
import io.sierra.server.SierraServer;
import io.sierra.server.admin.AdminListener;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.config.Settings;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the HTTP port that serves metrics, health checks and the console. */
final class AdminListenerLauncher {
    private static final Logger LOG = LoggerFactory.getLogger(AdminListenerLauncher.class);

    private AdminListenerLauncher() {}

    /**
     * Starts the admin listener, or returns null if it is disabled or its default address cannot be
     * bound. Failing to bind an explicitly configured address throws instead.
     */
    static @Nullable AdminListener open(Settings.Admin settings, Node node, SierraServer server) {
        HostAndPort address = settings.address();
        if (address == null) {
            return null;
        }
        try {
            AdminListener admin =
                    AdminListener.start(
                            NodeLauncher.resolve(address),
                            settings.names(),
                            node,
                            server::status,
                            new StreamGroupLister(node, server.streamGroups())::listLocal,
                            server::adoptConnection);
            int port = admin.localAddress().getPort();
            LOG.info(
                    "the console, /metrics, /health/live and /health/ready are at http://{}",
                    new HostAndPort(address.host(), port));
            return admin;
        } catch (IOException e) {
            if (settings.isChosen()) {
                throw NodeLauncher.cannotListen(
                        address,
                        "network.admin_address",
                        "cannot listen on %s: %s".formatted(address, e.getMessage()),
                        e);
            }
            LOG.warn(
                    "/metrics and /health are unavailable: cannot listen on {} ({}); set"
                            + " network.admin_address to another address, or to \"off\"",
                    address,
                    e.getMessage());
            return null;
        }
    }
}
