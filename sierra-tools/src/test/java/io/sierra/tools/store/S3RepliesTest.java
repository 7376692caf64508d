package io.sierra.tools.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.sierra.backup.targets.ObjectStore;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replies that Amazon documents and that a local S3 server does not send on demand. */
@IntegrationTest
class S3RepliesTest {
    private record Reply(int status, String body, int declaredLength) {}

    private final Queue<Reply> replies = new ConcurrentLinkedQueue<>();
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private HttpServer server;
    private ObjectStore store;

    @BeforeEach
    void open() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::answer);
        server.start();
        page("");
        store = open("s3://backups/shop");
        requests.clear();
    }

    private ObjectStore open(String url) throws IOException {
        return S3ObjectStore.open(
                url, S3Server.clientBuilder(server.getAddress().getPort()), S3OutageRetrier.NONE);
    }

    @AfterEach
    void close() throws IOException {
        server.stop(0);
        store.close();
        assertThat(replies).isEmpty();
    }

    @Test
    @SystemTest
    void conditionalWrite_isRepeatedAfterThrottlingAndConflict() throws IOException {
        error(503, "SlowDown");
        error(409, "ConditionalRequestConflict");
        ok("");
        assertThat(store.create("a", new byte[1])).isTrue();

        error(409, "ConditionalRequestConflict");
        error(412, "PreconditionFailed");
        assertThat(store.create("a", new byte[1])).isFalse();
    }

    @Test
    void list_followsShortAndEmptyPages() throws IOException {
        page(object("shop/") + object("shop/a") + continuation("second"));
        page(continuation("third"));
        page(object("shop/b"));

        assertThat(store.list("", "", 5000)).map(ObjectStore.Entry::key).containsExactly("a", "b");
        assertThat(requests.getLast()).contains("continuation-token=third");
    }

    @Test
    void interruptedDownload_isRepeated() throws IOException {
        replies.add(new Reply(206, "ab", 4));
        replies.add(new Reply(206, "abcd", 4));

        assertThat(store.read("a")).asString(UTF_8).isEqualTo("abcd");
    }

    @Test
    void deniedRead_isNotAMissingObject() {
        replies.add(new Reply(403, "", -1));

        assertThatThrownBy(() -> store.stat("a")).hasMessageContaining("check the credentials");
    }

    @Test
    void archivedObjectAndFullBucket_areExplained() {
        error(403, "InvalidObjectState");
        assertThatThrownBy(() -> store.read("a")).hasMessageContaining("restore-object");
        error(403, "QuotaExceeded");
        assertThatThrownBy(() -> store.create("a", new byte[1]))
                .hasMessageContaining("the bucket is full");
    }

    @Test
    void storeWithoutConditionalWrites_isExplained() {
        error(501, "NotImplemented");
        assertThatThrownBy(() -> store.create("a", new byte[1]))
                .hasMessageContainingAll("NotImplemented", "does not support conditional writes");
        error(400, "UnsupportedHeader");
        assertThatThrownBy(() -> store.create("a", new byte[1]))
                .hasMessageContaining("does not support conditional writes");
        error(400, "BadDigest");
        assertThatThrownBy(() -> store.create("a", new byte[1]))
                .hasMessageNotContaining("conditional");
    }

    @Test
    void unsortedListings_areRejected() {
        page(object("shop/log/2") + object("shop/log/1"));
        assertThatThrownBy(() -> store.list("log", "", 5)).hasMessageContaining("out of order");
        assertThatThrownBy(() -> open("s3://shop--usw2-az1--x-s3/a"))
                .hasMessageContaining("directory bucket");
    }

    @Test
    void outage_isWaitedForAndReported_forMoreThanTenMinutes() {
        AtomicLong nanos = new AtomicLong();
        List<String> lines = new ArrayList<>();
        S3OutageRetrier outages = S3OutageRetrier.patient(lines::add, nanos::get, nanos::addAndGet);

        assertThatThrownBy(() ->
                        outages.call(() -> {
                            throw new StorageUnavailableException("status 500");
                        }))
                .hasMessage("status 500");
        assertThat(Duration.ofNanos(nanos.get()))
                .isBetween(Duration.ofMinutes(10), Duration.ofMinutes(16));
        assertThat(lines)
                .startsWith("status 500; waiting up to 15 minutes for S3")
                .hasSizeBetween(10, 16);
    }

    @Test
    void failedMultipartUpload_isAborted(@TempDir Path staging) throws IOException {
        Path file = Files.write(staging.resolve("a"), new byte[S3ObjectStore.PART_BYTES + 1]);
        ok("<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>");
        error(400, "BadDigest");
        ok("");

        assertThatThrownBy(() -> store.put("a", file)).hasMessageContaining("BadDigest");
        assertThat(requests.getLast()).isEqualTo("DELETE /backups/shop/a?uploadId=u");
    }

    @Test
    void urlWithoutBucket_isRejected() {
        assertThatThrownBy(() -> open("s3:///shop"))
                .hasMessage("invalid target s3:///shop: expected s3://BUCKET/PREFIX");
    }

    private void answer(HttpExchange exchange) throws IOException {
        requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
        exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
        Reply reply = replies.remove();
        exchange.sendResponseHeaders(reply.status(), reply.declaredLength());
        try (OutputStream out = exchange.getResponseBody()) {
            if (reply.body().isEmpty()) return;
            out.write(reply.body().getBytes(UTF_8));
            out.flush();
        }
    }

    private void ok(String body) {
        replies.add(new Reply(200, body, body.length()));
    }

    private void error(int status, String code) {
        String body = "<Error><Code>" + code + "</Code><Message>Failed</Message></Error>";
        replies.add(new Reply(status, body, body.length()));
    }

    private void page(String contents) {
        ok("<ListBucketResult>" + contents + "</ListBucketResult>");
    }

    private static String object(String key) {
        return "<Contents><Key>" + key + "</Key><Size>1</Size></Contents>";
    }

    private static String continuation(String token) {
        return "<IsTruncated>true</IsTruncated><NextContinuationToken>"
                + token
                + "</NextContinuationToken>";
    }
}
