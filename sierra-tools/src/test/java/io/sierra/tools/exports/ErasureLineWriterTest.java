package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.JsonPayloads;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ErasureLineWriterTest {
    private static final UUID SUCCESSOR = new UUID(0, 4);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void successor_isWrittenUnlessANewEventHasTakenTheRange(boolean isErased) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        try (var writer =
                new EventLineWriter(
                        JsonPayloads.FACTORY.createGenerator(line), /* embedsAllJson= */ false)) {
            ErasureLineWriter erasure =
                    Objects.requireNonNull(ErasureLineWriter.of(tombstoneOfVersion3(), writer));
            erasure.add(3, new UUID(0, 3), isErased);
            erasure.add(4, SUCCESSOR, /* isErased= */ false);
            erasure.writeLine();
        }

        assertThat(line.toString(UTF_8).contains(SUCCESSOR.toString())).isEqualTo(isErased);
    }

    private static EventLineWriter.Event tombstoneOfVersion3() {
        String payload =
                """
                {"stream":"s","first_version":3,"last_version":3,\
                "first_sequence":3,"last_sequence":3}\
                """;
        return new EventLineWriter.Event(
                Tombstone.STREAM.toString(),
                Tombstone.EVENT_NAME,
                /* isErased= */ false,
                /* millis= */ 0,
                payload.getBytes(UTF_8),
                new byte[0],
                new UUID(0, 1).toString(),
                Tombstone.partitionKeyOf(0).toString(),
                /* version= */ 0,
                /* partitionId= */ 0,
                /* sequence= */ 4);
    }
}
