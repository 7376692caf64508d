package io.sierra.cluster.transport;

import io.sierra.storage.meta.WrongSettingException;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;

/**
 * Creates and loads the shared cluster key, a PKCS#12 file that is as secret as the data. Nodes
 * trust only its self-signed certificate, so any process with the key can act as a node.
 */
public final class ClusterKeyFile {
    /** A fixed password, which PKCS#12 requires. Only the file's permissions protect the key. */
    private static final String PASSWORD = "sierradb";

    private static final String VALID_DAYS = "36500";

    private ClusterKeyFile() {}

    /** Generates a key with {@code keytool}, in a new file that only its owner can read. */
    public static void create(Path file) throws IOException {
        if (Files.exists(file)) {
            throw new FileAlreadyExistsException(file.toString());
        }
        // A temporary directory is accessible only to its owner.
        Path directory = Files.createTempDirectory(file.toAbsolutePath().getParent(), ".key");
        Path made = directory.resolve("made");
        try {
            runKeytool(made);
            if (Files.getFileAttributeView(made, PosixFileAttributeView.class) != null) {
                Files.setPosixFilePermissions(made, PosixFilePermissions.fromString("rw-------"));
            }
            Files.move(made, file);
        } finally {
            Files.deleteIfExists(made);
            Files.delete(directory);
        }
    }

    private static void runKeytool(Path file) throws IOException {
        Path keytool = Path.of(System.getProperty("java.home"), "bin", "keytool");
        List<String> command =
                List.of(
                        keytool.toString(),
                        "-J-XX:TieredStopAtLevel=1", // starts faster
                        "-J-XX:+UseSerialGC",
                        "-genkeypair",
                        "-keystore",
                        file.toString(),
                        "-storetype",
                        "PKCS12",
                        "-storepass",
                        PASSWORD,
                        "-alias",
                        "sierradb",
                        "-dname",
                        "CN=SierraDB",
                        "-keyalg",
                        "EC",
                        "-groupname",
                        "secp256r1",
                        "-startdate",
                        "-1d", // tolerates clock skew
                        "-validity",
                        VALID_DAYS);
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getOutputStream().close();
        String output = process.inputReader().readAllAsString();
        try {
            if (process.waitFor() != 0) {
                throw new IOException(keytool + " failed: " + output.strip());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    /** Describes a failed connection. Blames the key only if a certificate was rejected. */
    static String explain(SSLException failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateException) {
                return "its certificate was rejected, so check that it has the same cluster key,"
                        + " and that this machine's clock is correct";
            }
        }
        return "the TLS connection failed";
    }

    /** Returns a TLS context for mutual authentication with the cluster key. */
    static SSLContext load(Path file) throws IOException {
        try {
            char[] password = PASSWORD.toCharArray();
            KeyStore store = KeyStore.getInstance(file.toFile(), password);
            KeyManagerFactory own =
                    KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            own.init(store, password);
            TrustManagerFactory trusted =
                    TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trusted.init(store);
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(own.getKeyManagers(), trusted.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new WrongSettingException(
                    file
                            + " is not a valid cluster key: copy the file from another node, or"
                            + " create one for all nodes with `sierradb cluster keys FILE`",
                    e);
        }
    }
}
