package io.sierra.tools.store;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.utils.IoUtils;

/**
 * Checks that the SDK will find credentials. Its own chain of sources drops the cause of each
 * failure, such as the output of a credential process.
 */
final class S3Credentials {
    /** A source of credentials, with its name for messages. */
    record Source(String name, Supplier<AwsCredentialsProvider> provider) {}

    /** The sources of the SDK's default chain, in its order. */
    static final List<Source> STANDARD_SOURCES =
            List.of(
                    new Source("system properties", SystemPropertyCredentialsProvider::create),
                    new Source("environment", EnvironmentVariableCredentialsProvider::create),
                    new Source("web identity", WebIdentityTokenFileCredentialsProvider::create),
                    new Source("profile", ProfileCredentialsProvider::create),
                    new Source(
                            "container role", () -> ContainerCredentialsProvider.builder().build()),
                    new Source("instance role", InstanceProfileCredentialsProvider::create));

    private S3Credentials() {}

    /** Throws with the reason of each source, unless one of them has credentials. */
    static void requireAny(List<Source> sources) throws IOException {
        List<String> reasons = new ArrayList<>();
        for (Source source : sources) {
            AwsCredentialsProvider provider = null;
            try {
                provider = source.provider().get();
                provider.resolveCredentials();
                return;
            } catch (RuntimeException e) {
                reasons.add(source.name() + ": " + describe(e));
            } finally {
                IoUtils.closeIfCloseableV2(provider, /* log= */ null);
            }
        }
        throw new IOException(
                "no usable S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or"
                        + " correct the source that you have configured:\n  "
                        + String.join("\n  ", reasons));
    }

    private static String describe(Throwable failure) {
        StringBuilder text = new StringBuilder();
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String message = Objects.requireNonNullElse(cause.getMessage(), cause.toString());
            if (text.indexOf(message) < 0) {
                text.append(text.isEmpty() ? "" : ": ").append(message);
            }
        }
        return text.toString().replaceAll("\\s+", " ").strip();
    }
}
