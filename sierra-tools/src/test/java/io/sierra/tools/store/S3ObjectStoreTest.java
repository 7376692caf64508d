package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.targets.ObjectStore;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;

@SystemTest
class S3ObjectStoreTest extends ObjectStoreContract {
    private static S3Server server;

    @BeforeAll
    static void startServer(@TempDir Path directory) throws Exception {
        server = S3Server.start(directory);
    }

    @AfterAll
    static void stopServer() {
        if (server != null) server.close();
    }

    @Override
    ObjectStore open(String name) throws IOException {
        return server.open("größe + 客户/" + name + "/");
    }

    @Test
    void openStore_worksAfterTheServerWasKilled() throws Exception {
        try (ObjectStore store = open("restart")) {
            store.create("a", new byte[] {7});
            server.restart();

            assertThat(store.read("a")).containsExactly(7);
        }
    }

    @Test
    void missingBucket_isNamed() {
        assertThatThrownBy(() ->
                        S3ObjectStore.open(
                                "s3://typo/shop", server.clientBuilder(), S3OutageRetrier.NONE))
                .hasMessage("cannot list s3://typo/shop: the bucket typo does not exist");
    }

    @Test
    void wrongCredentials_giveOneLine() throws IOException {
        var builder =
                server.clientBuilder()
                        .credentialsProvider(() -> AwsBasicCredentials.create("wrong", "wrong"));

        assertThatThrownBy(
                        () -> S3ObjectStore.open(server.url("shop"), builder, S3OutageRetrier.NONE))
                .hasMessageMatching(
                        "cannot list s3://backups/shop: status 403 .*; check the credentials.*");
    }
}
