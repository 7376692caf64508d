package io.sierra.crash;

import io.sierra.testing.SeaweedFsProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Object;

/** An S3 server with a continuous backup, and the times at which its deltas appeared. */
final class BackupBucket implements AutoCloseable {
    private static final int POLL_MILLIS = 300;
    private static final String KIND_BYTE = "bytes=24-24";

    private final S3Client client;
    private final SeaweedFsProcess server;
    private final List<Listing> listings = new ArrayList<>();
    private String lastKey = "shop/log/0";
    private int deltas;

    private record Listing(Instant start, Instant end, int deltas) {}

    BackupBucket(Path directory, int firstPort) throws IOException, InterruptedException {
        client =
                S3Client.builder()
                        .forcePathStyle(true)
                        .region(Region.US_EAST_1)
                        .credentialsProvider(() ->
                                AwsBasicCredentials.create(
                                        SeaweedFsProcess.ACCESS_KEY, SeaweedFsProcess.SECRET_KEY))
                        .endpointOverride(URI.create("http://127.0.0.1:" + firstPort))
                        .build();
        server = new SeaweedFsProcess(directory, firstPort);
        restart();
    }

    String url() {
        return "s3://backups/shop";
    }

    SeaweedFsProcess server() {
        return server;
    }

    void restart() throws IOException, InterruptedException {
        server.restart(() -> {
            if (client.listBuckets().buckets().isEmpty()) {
                client.createBucket(request -> request.bucket("backups"));
            }
        });
    }

    void watch(BooleanSupplier isStopping) throws InterruptedException {
        while (!isStopping.getAsBoolean()) {
            countDeltas();
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    synchronized int countDeltas() {
        Instant start = Instant.now();
        try {
            for (S3Object delta :
                    client.listObjectsV2(request ->
                                    request.bucket("backups")
                                            .prefix("shop/log/")
                                            .startAfter(lastKey))
                            .contents()) {
                deltas += hasEvents(delta.key()) ? 1 : 0;
                lastKey = delta.key();
            }
            listings.add(new Listing(start, Instant.now(), deltas));
        } catch (SdkException _) {
            // The server is down.
        }
        return deltas;
    }

    /** Returns false for parts, checkpoints and fences, which have no cut of their own. */
    private boolean hasEvents(String key) {
        return !key.contains(".")
                && client.getObjectAsBytes(
                                request -> request.bucket("backups").key(key).range(KIND_BYTE))
                        .asUtf8String()
                        .equals("E");
    }

    long countBases() {
        return client
                .listObjectsV2(request -> request.bucket("backups").prefix("shop/manifests/"))
                .contents()
                .stream()
                .filter(object -> object.key().endsWith(".json"))
                .count();
    }

    /**
     * Returns a time before which every acknowledged command was in the bucket by {@code time}. The
     * newest delta's cut was taken after the delta before it had appeared.
     */
    synchronized Instant coveredAt(Instant time) {
        int count =
                listings.stream()
                        .filter(listing -> listing.end.isBefore(time))
                        .mapToInt(Listing::deltas)
                        .max()
                        .orElse(0);
        return listings.stream()
                .filter(listing -> listing.deltas <= count - 2)
                .map(Listing::start)
                .max(Comparator.naturalOrder())
                .orElse(Instant.MIN);
    }

    @Override
    public void close() {
        server.kill();
        client.close();
    }
}
