package io.sierra.tools.store;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.backup.targets.ObjectStore;
import io.sierra.testing.SeaweedFsProcess;
import io.sierra.testing.TestPorts;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** SeaweedFS on the loopback interface, with static credentials and the bucket {@link #BUCKET}. */
public final class S3Server implements AutoCloseable {
    public static final String BUCKET = "backups";

    private final int firstPort = TestPorts.forNodes(SeaweedFsProcess.PORTS);
    private final SeaweedFsProcess process;

    private S3Server(Path directory) throws IOException {
        process = new SeaweedFsProcess(directory, firstPort);
    }

    /** Starts a server that stores its data in the directory; skips the test without SeaweedFS. */
    public static S3Server start(Path directory) throws IOException, InterruptedException {
        boolean isInstalled =
                Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                        .anyMatch(folder -> Files.isExecutable(Path.of(folder, "weed")));
        assumeTrue(isInstalled, "backups to S3: SeaweedFS (weed) is not installed");
        S3Server server = new S3Server(directory);
        server.restart();
        return server;
    }

    public Map<String, String> environment() {
        return process.environment();
    }

    public String url(String prefix) {
        return "s3://" + BUCKET + "/" + prefix;
    }

    /** Opens a target in this process. */
    public ObjectStore open(String prefix) throws IOException {
        return S3ObjectStore.open(url(prefix), clientBuilder(), S3OutageRetrier.NONE);
    }

    S3ClientBuilder clientBuilder() throws IOException {
        return clientBuilder(firstPort);
    }

    static S3ClientBuilder clientBuilder(int port) throws IOException {
        return clientBuilder("http://127.0.0.1:" + port, Map.of());
    }

    static S3ClientBuilder clientBuilder(String endpoint, Map<String, String> environment)
            throws IOException {
        return S3Clients.builder(environment)
                .endpointOverride(URI.create(endpoint))
                .region(Region.US_EAST_1)
                .credentialsProvider(
                        StaticCredentialsProvider.create(
                                AwsBasicCredentials.create(
                                        SeaweedFsProcess.ACCESS_KEY, SeaweedFsProcess.SECRET_KEY)));
    }

    /** Ends the server with SIGKILL. */
    public void kill() {
        process.kill();
    }

    /** Starts the server again with the same data and ports. */
    public void restart() throws IOException, InterruptedException {
        try (S3Client client = clientBuilder().build()) {
            process.restart(() -> write(client));
        }
    }

    @Override
    public void close() {
        kill();
    }

    private static void write(S3Client client) {
        if (client.listBuckets().buckets().isEmpty()) client.createBucket(r -> r.bucket(BUCKET));
        client.putObject(r -> r.bucket(BUCKET).key("ready"), RequestBody.fromBytes(new byte[4096]));
    }
}
