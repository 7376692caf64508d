package io.sierra.tools.store;

import io.sierra.storage.meta.WrongSettingException;
import java.io.IOException;
import java.util.Map;
import javax.net.ssl.TrustManager;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Configures the AWS SDK for Amazon S3 and compatible servers. */
final class S3Clients {
    private static final int MAX_ATTEMPTS = 6;

    /**
     * A larger upload waits for the store's consent. MinIO closes the connection of a rejected
     * upload that has more than 256 KB left, and the error would be lost.
     */
    private static final long EXPECT_CONTINUE_BYTES = 128 << 10;

    private S3Clients() {}

    /**
     * Returns a builder with the endpoint, region and credentials of the SDK's standard sources.
     */
    static S3ClientBuilder fromEnvironment() throws IOException {
        S3ClientBuilder builder = builder(System.getenv());
        try {
            builder.region(new DefaultAwsRegionProviderChain().getRegion());
        } catch (SdkException e) {
            throw new IOException("no S3 region is configured: set AWS_REGION", e);
        }
        StsHttpService.register();
        S3Credentials.requireAny(S3Credentials.STANDARD_SOURCES);
        return builder;
    }

    /** Returns a builder with the proxies and the certificate authorities of an environment. */
    static S3ClientBuilder builder(Map<String, String> environment) throws IOException {
        TrustManager[] trust =
                S3TrustManagerFactory.of(environment.get(S3TrustManagerFactory.VARIABLE));
        return S3Client.builder()
                .httpClientBuilder(
                        new S3HttpClient.Builder(new ProxyVariables(environment), trust));
    }

    static S3Client build(S3ClientBuilder builder) throws IOException {
        RetryStrategy retries =
                AwsRetryStrategy.standardRetryStrategy().toBuilder()
                        .maxAttempts(MAX_ATTEMPTS)
                        .retryOnException(S3Clients::isWriteConflict)
                        .build();
        builder.serviceConfiguration(s3 -> s3.expectContinueThresholdInBytes(EXPECT_CONTINUE_BYTES))
                // Many compatible servers lack the newer checksums. Uploads carry Content-MD5.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .overrideConfiguration(c ->
                        c.retryStrategy(retries)
                                .apiCallAttemptTimeout(S3HttpClient.ATTEMPT_TIMEOUT));
        try {
            S3Client client = builder.build();
            if (client.serviceClientConfiguration().endpointOverride().isEmpty()) return client;
            // A self-hosted server rarely has a DNS name for each bucket.
            client.close();
            return builder.forcePathStyle(true).build();
        } catch (RuntimeException e) {
            throw new WrongSettingException(
                    "invalid S3 configuration (AWS_ENDPOINT_URL must be like https://host:port): "
                            + e.getMessage(),
                    e);
        }
    }

    /** A conditional write that overlaps another write gets status 409, and has to be repeated. */
    private static boolean isWriteConflict(Throwable failure) {
        return failure instanceof S3Exception s3 && s3.statusCode() == 409;
    }
}
