package io.sierra.client.internal.projection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.consumer.StreamPrefixes;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class SelectionRegistryTest {
    private static final Map<String, Integer> VERSIONS = Map.of("Placed", 1);
    private static final ProcessorSelection BOTH =
            new ProcessorSelection(new StreamPrefixes(List.of("order ", "客户-")), VERSIONS);

    @Test
    void severalPrefixes_surviveStorage_andSupersedeOnePrefix() {
        SelectionRegistry registry = SelectionRegistry.NONE.withChecked(BOTH).withUnchecked(BOTH);
        assertThat(SelectionRegistry.parse(registry.toString())).isEqualTo(registry);
        assertThat(registry.supersedes(new ProcessorSelection("客户-", VERSIONS))).isTrue();
        assertThat(registry.supersedes(BOTH)).isFalse();
    }

    @Test
    void severalPrefixes_stayAllowed_afterAnOlderClientHasSplitThem() {
        List<ProcessorSelection> split = BOTH.lines().map(ProcessorSelection::parse).toList();
        assertThat(split).containsExactlyElementsOf(BOTH.byPrefix().toList());
        assertThat(new SelectionRegistry("1", split, List.of()).allows(BOTH)).isTrue();
    }
}
