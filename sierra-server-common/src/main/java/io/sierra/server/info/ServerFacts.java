package io.sierra.server.info;

import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.function.IntSupplier;

/**
 * Properties of the server that are constant while it runs.
 *
 * @param runId 40 random hex digits, regenerated at each startup
 * @param tcpPort supplies the client port once the server is listening
 * @param requiresTls true if that port uses TLS, because there is no plaintext port
 * @param ioModel the network transport, {@code epoll} or {@code nio}
 * @param startedAtNanos the {@link System#nanoTime} at startup
 */
public record ServerFacts(
        String runId,
        IntSupplier tcpPort,
        boolean requiresTls,
        int maxConnections,
        String ioModel,
        long startedAtNanos) {
    /** The Redis version that the server reports, because some clients check it. */
    public static final String REDIS_VERSION = "7.2.4";

    /** The version of the Rust SierraDB server whose clients work unmodified with this server. */
    public static final String WIRE_VERSION = "0.3.1";

    private static final int RUN_ID_BYTES = 20;

    public static ServerFacts create(
            IntSupplier tcpPort, boolean requiresTls, int maxConnections, String ioModel) {
        byte[] runId = new byte[RUN_ID_BYTES];
        new SecureRandom().nextBytes(runId);
        return new ServerFacts(
                HexFormat.of().formatHex(runId),
                tcpPort,
                requiresTls,
                maxConnections,
                ioModel,
                System.nanoTime());
    }

    /** Returns this server's version, or {@code dev} if it is not running from its jar. */
    public static String productVersion() {
        String version = ServerFacts.class.getPackage().getImplementationVersion();
        return version == null ? "dev" : version;
    }
}
