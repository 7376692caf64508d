package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.tools.store.S3Credentials.Source;
import java.util.List;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProcessCredentialsProvider;

final class S3CredentialsTest {
    private static final Source FAILING_PROCESS =
            new Source(
                    "profile",
                    () ->
                            ProcessCredentialsProvider.builder()
                                    .command(List.of("sh", "-c", "echo login expired >&2; exit 3"))
                                    .build());

    @Test
    void error_namesTheCauseOfEachSource() {
        Source unparsable =
                new Source(
                        "file",
                        () -> {
                            throw new IllegalArgumentException("invalid line 3");
                        });

        assertThatThrownBy(() -> S3Credentials.requireAny(List.of(unparsable, FAILING_PROCESS)))
                .hasMessageContainingAll("\n  file: invalid line 3\n  profile: ", "login expired");
    }

    @Test
    void laterSource_suffices() {
        Source working = new Source("role", AnonymousCredentialsProvider::create);

        assertThatCode(() -> S3Credentials.requireAny(List.of(FAILING_PROCESS, working)))
                .doesNotThrowAnyException();
    }
}
