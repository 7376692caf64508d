package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class VersionGapFinderTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 7, 39, 40, 1_000})
    void everyGapIsFound_whateverTheMemoryBound(int maxStreams) throws IOException {
        Random random = new Random(maxStreams);
        Map<String, Long> lastVersions = new HashMap<>();
        List<String> expected = new ArrayList<>();
        List<String> found = new ArrayList<>();
        VersionGapFinder.Listener listener =
                (id, key, version) ->
                        found.add(new String(id, UTF_8) + new String(key, UTF_8) + " " + version);

        try (VersionGapFinder finder = new VersionGapFinder(maxStreams, listener)) {
            for (int i = 0; i < 2_000; i++) {
                String id = "stream-" + random.nextInt(20);
                String key = "/key-" + random.nextInt(2);
                boolean skips = random.nextInt(10) == 0;
                Long last = lastVersions.get(id + key);
                if (skips && last != null) {
                    expected.add(id + key + " " + last);
                }
                long version = lastVersions.merge(id + key, skips ? 5L : 1L, Long::sum);
                finder.add(id.getBytes(UTF_8), key.getBytes(UTF_8), version);
            }
            finder.finish();
        }

        assertThat(found).isNotEmpty().containsExactlyInAnyOrderElementsOf(expected);
    }
}
