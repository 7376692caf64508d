package io.sierra.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.SierraClient;
import io.sierra.testing.IntegrationTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@IntegrationTest
final class PermissionCheckTest extends AbstractTaskTest {
    @ParameterizedTest
    @CsvSource({"'order-,invoice-',%R~invoice-*", "'order-,a[1',%R~a*", "'',%R~*"})
    void unreadablePrefix_isReportedUntilTheRuleIsGranted(String prefixes, String rule)
            throws Exception {
        grant("+@read", "%R~order-*");
        worker.settings.put("sierra.stream.prefixes", prefixes);
        call("EAPPEND", "order-1", "E");
        publish(1);
        grant(rule);
        worker.offsets.clear();
        publish(1);

        assertThat(warnings())
                .singleElement()
                .asString()
                .contains("'ACL SETUSER kafka " + rule + "'", "DELETE /connectors/NAME/offsets");
    }

    @Test
    void revokedPermission_isReportedOnce() throws Exception {
        grant("+@read", "%R~*");
        SourceConfig config = new SourceConfig(worker.settings);
        List<String> warnings = new ArrayList<>();
        AtomicLong nanos = new AtomicLong();
        try (SierraClient client = ClientFactory.create(config, Duration.ofMinutes(1))) {
            PermissionCheck check =
                    new PermissionCheck(
                            new FeedRequestSender(client, config),
                            config,
                            warnings::add,
                            nanos::get);
            check.runIfDue();
            grant("resetkeys");
            check.runIfDue();
            assertThat(warnings).isEmpty();

            for (int i = 0; i < 2; i++) {
                nanos.addAndGet(OncePerMinuteLimiter.INTERVAL.toNanos());
                check.runIfDue();
                assertThat(warnings).hasSize(1);
            }
        }
    }
}
