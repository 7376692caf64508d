package io.sierra.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@IntegrationTest
final class PermissionCheckTest extends AbstractTaskTest {
    @ParameterizedTest
    @CsvSource({
        "'order-,invoice-',invoice-1,%R~invoice-*",
        "'order-,a[1,b',a[1,%R~a* %R~b*",
        "'',invoice-1,%R~*"
    })
    void unreadablePrefix_failsTheTaskUntilTheRulesAreGranted(
            String prefixes, String stream, String rules) throws Exception {
        grant("+@read", "%R~order-*");
        worker.settings.put("sierra.stream.prefixes", prefixes);
        call("EAPPEND", stream, "E");
        call("EAPPEND", "order-1", "E");
        assertThatThrownBy(() -> publish(1))
                .hasMessageContaining("'ACL SETUSER kafka " + rules + "'");

        grant(rules.split(" ", -1));
        assertThat(publish(2)).containsExactlyInAnyOrder(stream, "order-1");
    }

    @Test
    void unreadableStreams_canBeExcludedByPrefix() throws Exception {
        grant("+@read", "%R~order-*");
        call("EAPPEND", "invoice-1", "E");
        call("EAPPEND", "order-1", "E");
        assertThatThrownBy(() -> publish(1)).hasMessageContaining("sierra.stream.prefixes");

        worker.settings.put("sierra.stream.prefixes", "order-");
        assertThat(publish(1)).containsExactly("order-1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "deletions"})
    @SystemTest
    void revokedPermission_failsTheRunningTaskWithoutALoss(String deletionsTopic) throws Exception {
        grant("+@read", "%R~a-*", "%R~b-*");
        worker.settings.put("sierra.stream.prefixes", "a-,b-");
        worker.settings.put("deletions.topic", deletionsTopic);
        call("EAPPEND", "a-{1}", "E");
        publish(1);

        grant("resetkeys", "%R~a-*");
        call("EAPPEND", "b-{1}", "E");
        call("EAPPEND", "a-{1}", "E");
        assertThatThrownBy(() -> worker.take(1)).hasMessageContaining("'ACL SETUSER kafka %R~b-*'");

        grant("%R~b-*");
        assertThat(publish(2)).containsExactly("b-{1}", "a-{1}");
    }

    @Test
    void forbiddenCommand_isNotBlamedOnAPrefix() {
        grant("%R~*");

        assertThatThrownBy(() -> publish(1)).hasMessageContaining("needs +@read");
    }
}
