package io.sierra.testcontainers;

import java.net.URI;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.utility.DockerImageName;

/**
 * A SierraDB server in a container, with an empty store and a random host port. {@link #start}
 * returns when the server accepts connections; {@link #close} stops it and deletes its events.
 *
 * <p>Pass settings as environment variables: {@code withEnv("SIERRA_PARTITION_COUNT", "4")}.
 */
public final class SierraContainer extends GenericContainer<SierraContainer> {
    private static final int PORT = 9090;

    /** Uses the named image, such as {@code sierradb}, built from {@code docker/Dockerfile}. */
    public SierraContainer(String image) {
        this(DockerImageName.parse(image));
    }

    /** Uses an image built with {@code docker/Dockerfile}. */
    public SierraContainer(DockerImageName image) {
        super(image);
        addExposedPort(PORT);
        addEnv("SIERRA_ACCESS_PROTECTED_MODE", "false"); // the test connects from outside
        setWaitStrategy(Wait.forLogMessage(".*ready to receive connections.*\\n", 1));
    }

    /** Returns the client port on {@link #getHost}. */
    public int getPort() {
        return getMappedPort(PORT);
    }

    /** Returns the address for Redis libraries, such as {@code redis://localhost:32768}. */
    public URI getUri() {
        return URI.create("redis://" + getHost() + ":" + getPort());
    }
}
