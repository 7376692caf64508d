package io.sierra.tools.remote;

import io.sierra.server.config.HostAndPort;
import io.sierra.server.tls.ClientTls;
import io.sierra.server.tls.TlsFileException;
import io.sierra.tools.CommandFailedException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The command-line options with which a tool logs in to a server and uses TLS. They accompany
 * {@code --address}, and are named as in redis-cli.
 */
public final class ServerConnectionOptions {
    @Option(
            names = "--user",
            paramLabel = "NAME",
            description =
                    "User to log in as. The password is read from the environment variable "
                            + Credentials.VARIABLE
                            + ".")
    private @Nullable String user;

    @Option(
            names = "--tls",
            description = "Connect with TLS. The options --cacert, --cert and --key imply --tls.")
    private boolean isEncrypted;

    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            description =
                    "PEM file of the certificate authorities to trust. Default: the Java trust"
                            + " store.")
    private @Nullable Path authorities;

    @Option(
            names = "--cert",
            paramLabel = "FILE",
            description = "PEM file with the client certificate, for a server that requires one.")
    private @Nullable Path certificate;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            description =
                    "PEM file with the private key for --cert, if the key is not in the certificate"
                            + " file.")
    private @Nullable Path key;

    /** Returns true if any login or TLS option was given. */
    public boolean areUsed() {
        return user != null || usesTls();
    }

    private boolean usesTls() {
        return isEncrypted || authorities != null || certificate != null || key != null;
    }

    /**
     * Combines these options with a server address.
     *
     * @throws CommandFailedException if a certificate or key file is missing or invalid
     */
    public RemoteServer at(HostAndPort address) {
        return new RemoteServer(address, Credentials.of(user, System.getenv()), tls());
    }

    private @Nullable ClientTls tls() {
        if (key != null && certificate == null) {
            throw new CommandFailedException("--key requires --cert");
        }
        try {
            return usesTls() ? ClientTls.of(authorities, certificate, key) : null;
        } catch (TlsFileException e) {
            throw new CommandFailedException(String.valueOf(e.getMessage()), e);
        }
    }
}
