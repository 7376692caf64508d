package io.sierra.tools.store;

import io.sierra.backup.BackupTarget;
import io.sierra.backup.targets.ObjectStore;
import io.sierra.storage.io.OsGeneratedFileFilter;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.meta.WrongSettingException;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.NoSuchBucketException;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * A backup target under a prefix of an S3 bucket.
 *
 * @param prefix empty, or ends with a slash
 */
record S3ObjectStore(S3Client client, String bucket, String prefix, S3OutageRetrier outages)
        implements ObjectStore {
    /** S3 accepts up to 10,000 parts of at least 5 MB, so the largest segment (10 GB) fits. */
    static final int PART_BYTES = 8 << 20;

    private static final String UNSORTED =
            ": a backup needs sorted listings with start-after; use a general purpose bucket";
    private static final String NO_CONDITIONAL_WRITES =
            "; the object store does not support conditional writes (If-None-Match), which a backup"
                + " needs: upgrade the object store, or back up to another provider or a directory";
    private static final Pattern UNSUPPORTED =
            Pattern.compile(
                    "(?i)if-none-match|conditional|not ?(implemented|supported)|unsupported");
    private static final int MAX_KEYS_PER_PAGE = 1000;
    private static final int BAD_REQUEST = 400;
    private static final int PRECONDITION_FAILED = 412;
    private static final int RANGE_NOT_SATISFIABLE = 416;
    private static final int NOT_IMPLEMENTED = 501;
    private static final Pattern URL = Pattern.compile("(?i)s3://([\\w.-]+)(?:/+(.*?))?/*");

    /** Opens {@code s3://bucket/prefix}, and checks that the bucket can be listed. */
    static ObjectStore open(String url, S3ClientBuilder builder, S3OutageRetrier outages)
            throws IOException {
        Matcher parts = URL.matcher(url);
        if (!parts.matches()) {
            throw new WrongSettingException(
                    "invalid target " + url + ": expected s3://BUCKET/PREFIX");
        }
        if (parts.group(1).endsWith("--x-s3")) {
            throw new WrongSettingException(url + " is in a directory bucket" + UNSORTED);
        }
        String path = Objects.requireNonNullElse(parts.group(2), "");
        var store =
                new S3ObjectStore(
                        S3Clients.build(builder),
                        parts.group(1),
                        path.isEmpty() ? "" : path + "/",
                        outages);
        try {
            // Also keeps a mistyped name from creating a bucket, as some servers do at a write.
            store.list("", "", 1);
            return store;
        } catch (IOException e) {
            store.close();
            throw e;
        }
    }

    @Override
    public String describe(String key) {
        return ("s3://" + bucket + "/" + prefix + key).replaceFirst("/$", "");
    }

    @Override
    public boolean create(String key, byte[] contents) throws IOException {
        try {
            client.putObject(putRequest(key, contents).ifNoneMatch("*").build(), body(contents));
            return true;
        } catch (SdkException e) {
            if (status(e) == PRECONDITION_FAILED) return false;
            IOException failure = failure("write", key, e);
            if (!lacksConditionalWrites(e)) throw failure;
            throw new IOException(failure.getMessage() + NO_CONDITIONAL_WRITES, e);
        }
    }

    private static boolean lacksConditionalWrites(SdkException failure) {
        return failure instanceof S3Exception rejection
                && (status(failure) == NOT_IMPLEMENTED
                        || (status(failure) == BAD_REQUEST
                                && UNSUPPORTED.matcher(reasonOf(rejection)).find()));
    }

    @Override
    public void put(String key, Path file) throws IOException {
        try {
            if (Files.size(file) > PART_BYTES) {
                putInParts(prefix + key, file);
            } else {
                byte[] contents = Files.readAllBytes(file);
                client.putObject(putRequest(key, contents).build(), body(contents));
            }
        } catch (SdkException e) {
            throw failure("write", key, e);
        }
    }

    private void putInParts(String name, Path file) throws IOException {
        String upload = client.createMultipartUpload(r -> r.bucket(bucket).key(name)).uploadId();
        try (InputStream in = Files.newInputStream(file)) {
            List<CompletedPart> parts = new ArrayList<>();
            for (long left = Files.size(file); left > 0; left -= PART_BYTES) {
                parts.add(putPart(name, upload, parts.size() + 1, in.readNBytes(PART_BYTES)));
            }
            client.completeMultipartUpload(r ->
                    r.bucket(bucket)
                            .key(name)
                            .uploadId(upload)
                            .multipartUpload(u -> u.parts(parts)));
        } catch (IOException | SdkException e) {
            try {
                client.abortMultipartUpload(r -> r.bucket(bucket).key(name).uploadId(upload));
            } catch (SdkException abortFailure) {
                e.addSuppressed(abortFailure);
            }
            throw e;
        }
    }

    private CompletedPart putPart(String name, String upload, int number, byte[] contents) {
        String md5 = Md5Utils.md5AsBase64(contents);
        var reply =
                client.uploadPart(
                        r ->
                                r.bucket(bucket)
                                        .key(name)
                                        .uploadId(upload)
                                        .partNumber(number)
                                        .contentMD5(md5),
                        body(contents));
        return CompletedPart.builder().partNumber(number).eTag(reply.eTag()).build();
    }

    private PutObjectRequest.Builder putRequest(String key, byte[] contents) {
        return PutObjectRequest.builder()
                .bucket(bucket)
                .key(prefix + key)
                .contentMD5(Md5Utils.md5AsBase64(contents));
    }

    /** Unlike {@link RequestBody#fromBytes}, does not copy the array. */
    private static RequestBody body(byte[] contents) {
        return RequestBody.fromContentProvider(
                () -> new ByteArrayInputStream(contents),
                contents.length,
                "application/octet-stream");
    }

    @Override
    public byte[] read(String key, long offset, int maxLength) throws IOException {
        return outages.call(() -> readOnce(key, offset, maxLength));
    }

    private byte[] readOnce(String key, long offset, int maxLength) throws IOException {
        if (maxLength == 0) return new byte[0]; // S3 ignores an empty range and sends everything.
        var request =
                GetObjectRequest.builder()
                        .bucket(bucket)
                        .key(prefix + key)
                        .range("bytes=" + offset + "-" + (offset + maxLength - 1));
        try {
            return client.getObject(request.build(), S3ObjectStore::readBody);
        } catch (NoSuchKeyException e) {
            throw new NoSuchFileException(describe(key));
        } catch (SdkException e) {
            if (status(e) == RANGE_NOT_SATISFIABLE) return new byte[0];
            throw failure("read", key, e);
        }
    }

    /** A broken connection must not look like the end of the object. */
    private static byte[] readBody(GetObjectResponse reply, InputStream in) {
        try {
            if (reply.contentLength() == null) return in.readAllBytes();
            byte[] contents = new byte[Math.toIntExact(reply.contentLength())];
            new DataInputStream(in).readFully(contents);
            return contents;
        } catch (IOException e) {
            throw RetryableException.create("the download was interrupted", e);
        }
    }

    @Override
    public Optional<Entry> stat(String key) throws IOException {
        return outages.call(() -> statOnce(key));
    }

    private Optional<Entry> statOnce(String key) throws IOException {
        try {
            HeadObjectResponse head = client.headObject(r -> r.bucket(bucket).key(prefix + key));
            return Optional.of(new Entry(key, head.contentLength(), head.lastModified()));
        } catch (NoSuchKeyException e) {
            return Optional.empty();
        } catch (SdkException e) {
            throw failure("read", key, e);
        }
    }

    @Override
    public List<Entry> list(String folder, String afterKey, int limit) throws IOException {
        List<Entry> entries = outages.call(() -> listOnce(folder, afterKey, limit));
        String previous = afterKey;
        for (Entry entry : entries) {
            if (folder.equals("log") && entry.key().compareTo(previous) <= 0) {
                throw new IOException(describe(folder) + " is listed out of order" + UNSORTED);
            }
            previous = entry.key();
        }
        return entries;
    }

    private List<Entry> listOnce(String folder, String afterKey, int limit) throws IOException {
        var request =
                ListObjectsV2Request.builder()
                        .bucket(bucket)
                        .prefix(folder.isEmpty() ? prefix : prefix + folder + "/")
                        .maxKeys(Math.min(limit, MAX_KEYS_PER_PAGE));
        if (!afterKey.isEmpty()) request.startAfter(prefix + afterKey);
        try {
            return client.listObjectsV2Paginator(request.build()).contents().stream()
                    .filter(object ->
                            !object.key().endsWith("/")) // A folder made in a web console.
                    .map(this::toEntry)
                    .filter(entry -> !OsGeneratedFileFilter.isOsGeneratedKey(entry.key()))
                    .limit(limit)
                    .toList();
        } catch (SdkException e) {
            throw failure("list", folder, e);
        }
    }

    private Entry toEntry(S3Object object) {
        return new Entry(
                object.key().substring(prefix.length()), object.size(), object.lastModified());
    }

    @Override
    public void delete(String key) throws IOException {
        try {
            client.deleteObject(r -> r.bucket(bucket).key(prefix + key));
        } catch (SdkException e) {
            if (!(e instanceof NoSuchKeyException)) throw failure("delete", key, e);
        }
    }

    @Override
    public void close() {
        client.close();
    }

    private static int status(SdkException failure) {
        return failure instanceof S3Exception s3 ? s3.statusCode() : 0;
    }

    private IOException failure(String verb, String key, SdkException cause) {
        if (cause.getCause() instanceof WrongSettingException wrongSetting) {
            return wrongSetting;
        }
        Optional<String> rejection = rejectionOf(cause);
        String reason =
                rejection.orElseGet(
                        () -> "no reply from " + endpoint() + ": " + cause.rawMessage());
        String message =
                "cannot %s %s: %s".formatted(verb, describe(key), reason.replaceAll("\\s+", " "));
        int status = status(cause);
        boolean isOutage =
                rejection.isEmpty()
                        || status == 408
                        || status == 429
                        || (status >= 500 && status != NOT_IMPLEMENTED);
        IOException failure =
                isOutage ? new StorageUnavailableException(message) : new IOException(message);
        failure.initCause(cause);
        return failure;
    }

    /**
     * Returns why S3, a proxy or the check of the certificate has rejected a request, if one has.
     */
    private Optional<String> rejectionOf(@Nullable Throwable failure) {
        return switch (failure) {
            case null -> Optional.empty();
            case NoSuchBucketException _ -> Optional.of("the bucket " + bucket + " does not exist");
            case S3Exception rejection -> Optional.of(reasonOf(rejection));
            case ProxiedRequest.RejectedException _ -> Optional.ofNullable(failure.getMessage());
            case SSLPeerUnverifiedException _ ->
                    Optional.of(
                            "the certificate of %s is for another name: %s; use a name of the certificate in AWS_ENDPOINT_URL"
                                    .formatted(endpoint(), failure.getMessage()));
            case CertificateException _ ->
                    Optional.of(
                            "the certificate of %s is not trusted: %s; for a private certificate authority, set %s to its PEM file"
                                    .formatted(
                                            endpoint(),
                                            failure.getMessage(),
                                            S3TrustManagerFactory.VARIABLE));
            default -> rejectionOf(failure.getCause());
        };
    }

    private String endpoint() {
        return client.serviceClientConfiguration()
                .endpointOverride()
                .map(Object::toString)
                .orElse("Amazon S3");
    }

    private static String reasonOf(S3Exception rejection) {
        var details = rejection.awsErrorDetails();
        String reason = "status " + rejection.statusCode();
        if (details.errorCode() != null) {
            reason += " (%s: %s)".formatted(details.errorCode(), details.errorMessage());
        }
        if ("InvalidObjectState".equals(details.errorCode())) {
            return reason
                    + "; the object is archived: restore it with 'aws s3api restore-object', and"
                    + " exclude the target from archive storage classes and tiers";
        }
        if (BackupTarget.isDiskFullMessage(reason)) {
            return reason + "; the bucket is full: raise its quota, or lower --keep-days or --keep";
        }
        return switch (rejection.statusCode()) {
            case 301 -> reason + "; set AWS_REGION to the bucket's region";
            case 401, 403 -> reason + "; check the credentials and their permissions";
            default -> reason;
        };
    }
}
