package io.sierra.cluster.transport;

import io.sierra.storage.WrongSettingException;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Key that all nodes of a cluster have. Any process with it is a node: its self-signed certificate
 * is the only one that they trust. It is in a PKCS#12 file, which is as secret as the data.
 */
public final class ClusterKeys {
    /** Password that the format requires. The permissions of the file protect the key. */
    private static final String PASSWORD = "sierradb";

    private static final String VALID_DAYS = "36500";

    private ClusterKeys() {}

    /**
     * Makes a new key, with the {@code keytool} of the Java runtime that this program runs on.
     *
     * @param file must not exist. Only its owner may read it, where the file system knows that
     */
    public static void create(Path file) throws IOException {
        if (Files.exists(file)) {
            throw new FileAlreadyExistsException(file.toString());
        }
        // Only its owner may read such a directory.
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
                        "-1d", // clocks differ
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

    /** Context for connections on which both sides show that they have the key. */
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
            throw new WrongSettingException(file + " is not a valid cluster key", e);
        }
    }
}
