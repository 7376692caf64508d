package io.sierra.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.testing.IntegrationTest;
import org.junit.jupiter.api.Test;

@IntegrationTest
final class TildeStreamsTest extends AbstractTaskTest {
    private static final String INCLUDE = "sierra.include.tilde.streams";

    @Test
    void applicationEvent_failsTheTaskUntilItIsIncluded() throws Exception {
        call("EAPPEND", "cart~", "Snapshot");
        call("EAPPEND", "~", "E");
        assertThat(publish(1)).containsExactly("~");
        appendAroundTildeEvent();
        assertThatThrownBy(() -> worker.take(2))
                .hasMessageContainingAll("'file-{1}~'", "'Uploaded'", INCLUDE + "=true.");

        worker.settings.put(INCLUDE, "true");
        assertThat(publish(3)).containsExactly("before-{1}", "file-{1}~", "after-{1}");
    }

    @Test
    void applicationEvent_failsTheTaskUntilItIsSkipped() throws Exception {
        appendAroundTildeEvent();
        assertThatThrownBy(() -> publish(2)).hasMessageContaining(INCLUDE + "=false");

        worker.settings.put(INCLUDE, "false");
        assertThat(publish(2)).containsExactly("before-{1}", "after-{1}");

        worker.settings.put(INCLUDE, "true");
        assertThatThrownBy(() -> publish(1)).hasMessageContaining("widened");
    }

    @Test
    void unselectedOrErasedEvents_doNotFailTheTask() throws Exception {
        worker.settings.put("sierra.stream.prefixes", "a-");
        worker.settings.put("sierra.excluded.event.names", "Viewed");
        call("EAPPEND", "b-1~", "E");
        call("EAPPEND", "a-1~", "Viewed");
        call("EAPPEND", "a-2~", "E");
        call("EERASE", "a-2~", "-", "+");
        call("EAPPEND", "a-3", "E");

        assertThat(publish(1)).containsExactly("a-3");
    }

    @Test
    void offsetsThatMayHaveSkippedEvents_alsoNeedTheNamedFilterVersion() throws Exception {
        call("EAPPEND", "a", "E");
        publish(1);
        downgradeOffsets();
        call("EAPPEND", "a", "E");
        publish(1);
        appendAroundTildeEvent();
        assertThatThrownBy(() -> publish(2))
                .hasMessageContaining(INCLUDE + "=true and sierra.filter.version=1");

        worker.settings.put(INCLUDE, "true");
        worker.settings.put("sierra.filter.version", "1");
        assertThat(publish(3)).containsExactly("before-{1}", "file-{1}~", "after-{1}");
    }

    private void appendAroundTildeEvent() {
        call("EAPPEND", "before-{1}", "E");
        call("EAPPEND", "file-{1}~", "Uploaded");
        call("EAPPEND", "after-{1}", "E");
    }
}
