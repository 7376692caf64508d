package io.sierra.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.testing.SystemTest;
import java.util.List;
import java.util.Set;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@SystemTest
final class SourceOffsetsTest extends AbstractTaskTest {
    @Test
    void widenedFilter_needsAHigherVersionEachTime() throws Exception {
        call("EAPPEND", "a-{1}", "E");
        call("EAPPEND", "b-{2}", "E");
        worker.settings.put("sierra.stream.prefixes", "a-");
        publish(1);

        worker.settings.put("sierra.stream.prefixes", "a-,b-");
        assertThatThrownBy(() -> publish(1))
                .hasMessageContainingAll(
                        "DELETE /connectors/NAME/offsets", "sierra.filter.version=1");
        worker.settings.put("sierra.filter.version", "1");
        assertThat(publish(1)).containsExactly("b-{2}");

        worker.settings.remove("sierra.filter.version");
        call("EAPPEND", "b-{2}", "E");
        assertThat(publish(1)).containsExactly("b-{2}");

        worker.settings.put("deletions.topic", "deletions");
        assertThatThrownBy(() -> publish(1))
                .hasMessageContainingAll("deletions.topic", "sierra.filter.version=2");
    }

    @Test
    void offsetsWithoutFilter_continueWithAnyFilter() throws Exception {
        call("EAPPEND", "a-1", "E");
        call("EAPPEND", "b-1", "E");
        worker.settings.put("sierra.stream.prefixes", "a-");
        publish(1);
        Set<String> oldFields = Set.of("next_sequence", "event_hash", "partition_count");
        worker.offsets.values().forEach(offset -> offset.keySet().retainAll(oldFields));
        worker.settings.remove("sierra.stream.prefixes");

        assertThat(publish(1)).containsExactly("b-1");
    }

    @ParameterizedTest
    @CsvSource({
        "'',sierra.event.names,''",
        "'',sierra.event.names,'E,RequestCompleted'",
        "RequestCompleted,sierra.excluded.event.names,RequestCompleted",
        "RequestCompleted,sierra.excluded.event.names,''"
    })
    void offsetsThatPredateSkippedReceipts_stayValid(String excluded, String setting, String value)
            throws Exception {
        call("EAPPEND", "a-1", "E");
        publish(1);
        String filter =
                "prefixes=;names=;excluded=%s;tilde=false;deletions=false;version=0"
                        .formatted(excluded);
        worker.offsets.values().forEach(offset -> offset.put("filter", filter));
        call("EAPPEND", "b-1", "E");
        worker.settings.put(setting, value);

        assertThat(publish(1)).containsExactly("b-1");
    }

    @Test
    void passedRange_skipsNoUncommittedRecordOfAnotherPartition() throws Exception {
        call("EAPPEND", "a-{1}", "E");
        call("EAPPEND", "a-{1}~", "Snapshot");
        call("EAPPEND", "a-{2}", "E");
        worker.restart();
        SourceRecord last = worker.take(2).getLast();
        assertThat(last.sourceOffset()).containsKey("passed");
        worker.commit(last);

        assertThat(publish(1)).containsExactly("a-{1}");
    }

    @Test
    void oversizedEvent_isSkippedByAnEditedOffset() throws Exception {
        worker.settings.put("max.record.bytes", "1000");
        call("EAPPEND", "before-{1}", "E");
        call("EAPPEND", "large-{1}", "E", "x".repeat(1000));
        call("EAPPEND", "after-{1}", "E");
        worker.restart();
        List<SourceRecord> inFlight = worker.take(1);
        assertThat(worker.task.poll()).isEmpty();
        inFlight.forEach(worker::commit);

        assertThatThrownBy(() -> worker.take(1))
                .hasMessageContainingAll("PATCH /connectors/NAME/offsets", "\"next_sequence\":2");

        worker.offsets.values().forEach(offset -> offset.put("next_sequence", 2));
        assertThat(publish(1)).containsExactly("after-{1}");
    }
}
