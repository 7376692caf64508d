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

/** Journals that break a promise, and one that only looks so. */
final class DeliveryCheckerTest {
    @TempDir Path directory;

    /** A checker of these lines, in which {@code @} is a stream and a group. */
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
    void brokenPromise_isFound(String lines, String complaint) throws IOException {
        assertThatThrownBy(checkerOf(lines)::catchUp).hasMessageContaining(complaint);
    }

    @Test
    void deliveryBesideAnAcknowledgement_andLinesCutShort_areNoViolation() throws IOException {
        DeliveryChecker checker =
                checkerOf("ASKS b;/ACKNOWLEDGED a @ 0;/GETS_N/GETS b @ 0;/GETS b @ 1");

        assertThat(checker.catchUp()).isEqualTo(5);
        checker.requireAllDelivered("größe", "g", 1);
        assertThatThrownBy(() -> checker.requireAllDelivered("größe", "g", 2))
                .hasMessageContaining("no worker of g got entry 1");
    }
}
