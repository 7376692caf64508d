package io.sierra.consumers.subscription;

import static io.sierra.server.testing.EventFixture.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.command.SubscriptionOptions;
import io.sierra.server.testing.EventFixture;
import io.sierra.server.text.GlobPattern;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EventFilterFactoryTest {
    @Test
    void noOptions_matchesAllEvents() {
        assertThat(EventFilterFactory.of(SubscriptionOptions.NONE)).isSameAs(EventFilter.ALL);
    }

    @Test
    void names_mustMatchExactly() {
        EventFilter filter = EventFilterFactory.of(options("", "B", "Added", "", "Ünal", "A"));

        for (String name : new String[] {"A", "B", "Added", "Ünal", ""}) {
            assertThat(filter.matches(EventFixture.of("s", name))).as(name).isTrue();
        }
        for (String name : new String[] {"a", "AB", "Adde", "Addedx", "Ü", "C"}) {
            assertThat(filter.matches(EventFixture.of("s", name))).as(name).isFalse();
        }
    }

    @Test
    void thousandNames_allMatch() {
        String[] names = IntStream.range(0, 1000).mapToObj(i -> "name" + i).toArray(String[]::new);
        EventFilter filter = EventFilterFactory.of(options("", names));

        for (String name : names) {
            assertThat(filter.matches(EventFixture.of("s", name))).as(name).isTrue();
        }
        assertThat(filter.matches(EventFixture.of("s", "name1000"))).isFalse();
    }

    @Test
    void prefix_matchesTheStartOfTheStreamId() {
        EventFilter filter = EventFilterFactory.of(options("öl-"));

        assertThat(filter.matches(EventFixture.of("öl-1", "E"))).isTrue();
        assertThat(filter.matches(EventFixture.of("öl-", "E"))).isTrue();
        assertThat(filter.matches(EventFixture.of("öl", "E"))).isFalse();
        assertThat(filter.matches(EventFixture.of("xöl-1", "E"))).isFalse();
        assertThat(filter.matches(EventFixture.of("x".repeat(64), "E"))).isFalse();
    }

    @Test
    void namesAndPrefix_mustBothMatch() {
        EventFilter filter = EventFilterFactory.of(options("a", "E"));

        assertThat(filter.matches(EventFixture.of("a1", "E"))).isTrue();
        assertThat(filter.matches(EventFixture.of("b1", "E"))).isFalse();
        assertThat(filter.matches(EventFixture.of("a1", "F"))).isFalse();
    }

    @Test
    void glob_matchesTheWholeStreamId() {
        EventFilter filter = EventFilterFactory.of(GlobPattern.of("a*é?"));

        assertThat(filter.matches(EventFixture.of("a-long-one-é1", "E"))).isTrue();
        assertThat(filter.matches(EventFixture.of("aéü", "E"))).isTrue();
        assertThat(filter.matches(EventFixture.of("aé", "E"))).isFalse();
    }

    private static SubscriptionOptions options(String prefix, String... names) {
        return new SubscriptionOptions(
                /* caughtUp= */ false,
                /* heartbeatMillis= */ 0,
                Arrays.stream(names).map(EventFixture::utf8).toList(),
                prefix.isEmpty() ? List.of() : List.of(utf8(prefix)),
                /* json= */ false,
                /* pushKind= */ null);
    }
}
