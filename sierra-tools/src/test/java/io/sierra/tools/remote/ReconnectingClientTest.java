package io.sierra.tools.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.RespValue;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/** Tests the retries of the tools against the table that also tests the clients. */
final class ReconnectingClientTest {
    @ParameterizedTest
    @CsvFileSource(files = "../clients/error-replies.tsv", delimiter = '\t')
    void error_isRetried_unlessItIsAConflictOrPermanent(String kind, String reply) {
        assertThat(ReconnectingClient.isTemporary(new RespValue.Failed(reply)))
                .isEqualTo(List.of("temporary", "unknown", "disk").contains(kind));
    }
}
