package io.sierra.protocol.id;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class NodeProofTest {
    /** The expected value comes from Python's {@code hmac} module. */
    @Test
    void of_matchesTheDocumentedFormula() {
        String clusterId = "0b1e5c1a-7c1e-4a57-9d0e-3f6a2b8c4d5e";

        assertThat(NodeProof.of(clusterId, 2, 1_800_000_000_000L, "abc".getBytes(UTF_8)))
                .isEqualTo("e07cbd432b695fbb2192ce5af39806b31c969f9b3e177c08fc4729cb473258f0");
    }
}
