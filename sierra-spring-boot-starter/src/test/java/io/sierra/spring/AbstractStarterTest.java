package io.sierra.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.Appended;
import io.sierra.client.EventTypes;
import io.sierra.client.Jackson3Codec;
import io.sierra.client.SierraClient;
import io.sierra.client.test.InMemoryNode;
import io.sierra.protocol.version.ExpectedVersion;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** The base class for tests of a minimal application with the starter and an in-memory store. */
abstract class AbstractStarterTest {
    static final Duration TIMEOUT = Duration.ofMinutes(1);
    static final String NO_DATABASE = "sierra.processors.reactions-without-database=true";

    @AutoClose final InMemoryNode node = new InMemoryNode();
    @AutoClose final SierraClient client = SierraClient.builder().nodes(node.address()).connect();

    final ApplicationContextRunner application =
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(SierraAutoConfiguration.class))
                    .withPropertyValues("sierra.nodes=" + node.address());

    /** Appends events through a separate client, as another application would. */
    Appended append(String stream, ShopEvent... events) {
        return client.store(EventTypes.of(ShopEvent.class, new Jackson3Codec()))
                .append(stream, ExpectedVersion.any(), List.of(events));
    }

    static void awaitPast(ApplicationContext context, String name, Appended appended) {
        assertThat(context.getBean(Processors.class).awaitPast(name, appended, TIMEOUT)).isTrue();
    }
}
