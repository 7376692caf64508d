package io.sierra.server.cli;

import io.sierra.server.cli.ServerLauncher.RunningServer;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.config.HostEnvironment;
import io.sierra.server.config.ServerConfig;
import io.sierra.server.config.Settings;
import io.sierra.server.config.SettingsLoader;
import java.lang.management.ManagementFactory;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code sierradb} without a subcommand: runs the server until it receives a stop signal. */
record RunServerCommand(HostEnvironment host, ServerLauncher launcher, StopSignal stopSignal) {
    private static final Logger LOG = LoggerFactory.getLogger("sierradb");

    /** A pseudo signal name with which the server requests its own restart. */
    private static final String RESTART = "restart";

    /** Runs a server until it is stopped; throws if it cannot start. */
    void run(ServerArguments arguments) throws Exception {
        launcher.prepare();
        stopSignal.install();
        while (!runUntilStopped(arguments)) {
            LOG.info("restarting the server");
        }
        LOG.info("stopped");
    }

    /** Runs the server once; returns true if it was stopped, false if it must be restarted. */
    private boolean runUntilStopped(ServerArguments arguments) throws Exception {
        ServerConfig config =
                SettingsLoader.load(host, arguments.configFile(), arguments.settings());
        Settings settings = config.settings();
        if (settings.logFormat() == Settings.LogFormat.JSON) {
            RuntimeLogSettings.useJson();
        }
        RuntimeLogSettings.apply(arguments.log());
        config.warnings().forEach(LOG::warn);
        warnIfSyncIsUnsafe(settings.sync());

        try (RunningServer server = launcher.launch(config)) {
            LOG.info("{}", readyLine(settings, server));
            SystemdNotifier.reportReady(host.environment());
            server.onRestartNeeded(() -> stopSignal.receive(RESTART));
            String signal = stopSignal.await();
            if (signal.equals(RESTART)) {
                return false;
            }
            LOG.info("received {}, stopping", signal);
        }
        return true;
    }

    private static void warnIfSyncIsUnsafe(Settings.Sync sync) {
        switch (sync.policy()) {
            case ALWAYS -> {}
            case INTERVAL ->
                    LOG.warn(
                            "SYNC POLICY IS interval: A CRASH OF THE MACHINE LOSES ACKNOWLEDGED"
                                    + " EVENTS OF THE LAST {} ms; sync.policy = \"always\" is safe",
                            sync.intervalMillis());
            case OS ->
                    LOG.warn(
                            "SYNC POLICY IS os: A CRASH OF THE MACHINE CAN LOSE ANY NUMBER OF"
                                    + " ACKNOWLEDGED EVENTS; sync.policy = \"always\" is safe");
        }
    }

    private static String readyLine(Settings settings, RunningServer server) {
        long startedAt = ManagementFactory.getRuntimeMXBean().getStartTime();
        // Print the configured host, because the socket reports a wildcard as 0:0:0:0:0:0:0:0.
        HostAndPort address =
                new HostAndPort(
                        settings.network().clientAddress().host(), server.address().getPort());
        return "ready to receive connections on "
                + address
                + ": data in "
                + settings.directory()
                + ", "
                + settings.partition().count()
                + (settings.partition().count() == 1 ? " partition" : " partitions")
                + ", sync "
                + settings.sync().policy().name().toLowerCase(Locale.ROOT)
                + describeNode(settings.cluster())
                + tls(settings.tls())
                + ", started in "
                + (System.currentTimeMillis() - startedAt)
                + " ms";
    }

    private static String tls(Settings.@Nullable Tls tls) {
        return tls == null ? "" : ", TLS at " + tls.address();
    }

    private static String describeNode(Settings.@Nullable Cluster cluster) {
        return cluster == null
                ? ""
                : ", node %d of %d at %s"
                        .formatted(cluster.nodeIndex(), cluster.nodeCount(), cluster.address());
    }
}
