package io.sierra.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

final class KafkaRecordCheckerTest {
    @Test
    void exactlyOnce_rejectsDuplicatesAndGaps() {
        KafkaRecordChecker checker = new KafkaRecordChecker(/* exactlyOnce= */ true);
        checker.check(recordOf(0));

        assertThatThrownBy(() -> checker.check(recordOf(0))).hasMessageContaining("twice");
        assertThatThrownBy(() -> checker.check(recordOf(2)))
                .hasMessageContaining("before version 1");
    }

    @Test
    void atLeastOnce_countsDuplicatesAndRejectsGaps() {
        KafkaRecordChecker checker = new KafkaRecordChecker(/* exactlyOnce= */ false);
        checker.check(recordOf(0));
        checker.check(recordOf(0));

        assertThat(checker.events()).isEqualTo(1);
        assertThat(checker.duplicates()).isEqualTo(1);
        assertThatThrownBy(() -> checker.check(recordOf(2)))
                .hasMessageContaining("before version 1");
    }

    private static ConsumerRecord<String, byte[]> recordOf(long version) {
        NumberedEvent event = new NumberedEvent("order-1", version);
        ConsumerRecord<String, byte[]> record =
                new ConsumerRecord<>("events", 0, 0, event.stream(), event.payload());
        record.headers()
                .add("sierra.stream_version", Long.toString(version).getBytes(UTF_8))
                .add("sierra.event_id", event.id().toString().getBytes(UTF_8))
                .add("sierra.event_name", event.name().getBytes(UTF_8))
                .add("sierra.metadata", event.metadata().getBytes(UTF_8));
        return record;
    }
}
