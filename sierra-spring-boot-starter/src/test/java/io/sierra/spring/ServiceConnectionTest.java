package io.sierra.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testcontainers.DockerImageBuilder;
import io.sierra.testcontainers.SierraContainer;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.boot.testcontainers.service.connection.ServiceConnectionAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

@SpringJUnitConfig
@DirtiesContext
@SystemTest
class ServiceConnectionTest {
    private static String image = "";

    @Configuration
    @ImportAutoConfiguration({
        ServiceConnectionAutoConfiguration.class,
        SierraAutoConfiguration.class
    })
    static class ContainerConfig {
        @Bean
        @ServiceConnection
        SierraContainer sierra() {
            return new SierraContainer(image)
                    .withEnv("SIERRA_ACCESS_PASSWORD", "a long test password");
        }
    }

    @BeforeAll
    static void buildImage() throws IOException, InterruptedException {
        image = DockerImageBuilder.name();
    }

    @Test
    void client_findsTheContainer_andLogsIn(@Autowired TypedEvents<ShopEvent> events) {
        assertThat(
                        events.append("größe", ExpectedVersion.empty(), new ShopEvent.Paid())
                                .lastVersion())
                .isZero();
    }
}
