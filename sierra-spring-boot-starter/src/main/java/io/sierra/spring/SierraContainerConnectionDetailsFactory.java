package io.sierra.spring;

import io.sierra.testcontainers.SierraContainer;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionDetailsFactory;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionSource;

/** Connects to a {@link SierraContainer} that has {@code @ServiceConnection}. */
final class SierraContainerConnectionDetailsFactory
        extends ContainerConnectionDetailsFactory<SierraContainer, SierraConnectionDetails> {
    @Override
    protected SierraConnectionDetails getContainerConnectionDetails(
            ContainerConnectionSource<SierraContainer> source) {
        return new Details(source);
    }

    private static final class Details extends ContainerConnectionDetails<SierraContainer>
            implements SierraConnectionDetails {
        private Details(ContainerConnectionSource<SierraContainer> source) {
            super(source);
        }

        @Override
        public List<String> getNodes() {
            return List.of(getContainer().getHost() + ":" + getContainer().getPort());
        }

        @Override
        public @Nullable String getPassword() {
            return getContainer().getEnvMap().get("SIERRA_ACCESS_PASSWORD");
        }

        @Override
        public @Nullable SslBundle getSslBundle() {
            return super.getSslBundle();
        }
    }
}
