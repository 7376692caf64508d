package io.sierra.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the checker with journals that violate a delivery guarantee, and with a valid race. */
final class DeliveryCheckerTest {
    @TempDir Path directory;

    /** Creates a checker for a journal in which {@code @} stands for a stream and group name. */
    private DeliveryChecker checkerOf(String lines) throws IOException {
        String journal = ("\n" + lines).replace("@", "größe g").replace("/", "\n");
        return new DeliveryChecker(Files.writeString(directory.resolve("journal"), journal));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "GETS_NEW a @ 0;/GETS_NEW b @ 0; | was new in line 2",
                "GETS_NEW a @ 1;/GETS_NEW a @ 0; | is new after entry 1",
                "ACKNOWLEDGED a @ 0;/ASKS b;/GETS b @ 0; | comes after its acknowledgement",
                "ACKNOWLEDGED_FIRST a @ 0;/ACKNOWLEDGED_FIRST b @ 0; | has left the list"
            })
    void violatedGuarantee_isReported(String lines, String complaint) throws IOException {
        assertThatThrownBy(checkerOf(lines)::catchUp).hasMessageContaining(complaint);
    }

    @Test
    void deliveryConcurrentWithAck_andTruncatedLines_areAccepted() throws IOException {
        DeliveryChecker checker =
                checkerOf("ASKS b;/ACKNOWLEDGED a @ 0;/GETS_N/GETS b @ 0;/GETS b @ 1");

        assertThat(checker.catchUp()).isEqualTo(5);
        checker.requireAllDelivered("größe", "g", 1);
        assertThatThrownBy(() -> checker.requireAllDelivered("größe", "g", 2))
                .hasMessageContaining("no worker of g got entry 1");
    }
}
