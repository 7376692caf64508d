package io.sierra.cluster.manager;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.check.PendingRewind;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RecoveryMessageTest {
    @Test
    void rewind_keepsItsReleasedName() throws IOException {
        var rewind = new PendingRewind(7, Map.of(1, 2L), Set.of());
        var message = new RecoveryMessage(1, new RecoveryMessage.Force(List.of(), rewind));

        byte[] encoded = message.encode();

        assertThat(new String(encoded, UTF_8))
                .contains("\"cut\":{\"millis\":7")
                .doesNotContain("ewind");
        assertThat(RecoveryMessage.decode(encoded)).isEqualTo(message);
    }
}
