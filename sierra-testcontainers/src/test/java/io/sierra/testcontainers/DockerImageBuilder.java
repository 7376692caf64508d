package io.sierra.testcontainers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.exception.NotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.testcontainers.DockerClientFactory;

/** Builds the image of {@code docker/Dockerfile} from this build's archive. */
public final class DockerImageBuilder {
    private static final String NAME = "sierradb-test";
    private static final Path DOCKER = Path.of("..", "docker");
    private static final Pattern BASE_IMAGE = Pattern.compile("(?m)^ARG \\w+_IMAGE=(.+)$");

    private DockerImageBuilder() {}

    /**
     * Builds the image and returns its name; skips the test with a message if it cannot. The
     * property {@code sierra.image} names an existing image to use instead.
     */
    public static String name() throws IOException, InterruptedException {
        Path archive = Path.of(System.getProperty("sierra.archive", ""));
        require(
                Files.isRegularFile(archive),
                "there is no " + archive + "; ./mvnw package makes it");
        require(isEngineUsable(), "there is no Docker engine that Testcontainers can use");
        String existing = System.getProperty("sierra.image", "");
        if (!existing.isEmpty()) {
            return existing;
        }
        for (String image : baseImages()) {
            require(isAvailable(image), "the engine has no image " + image + " and cannot pull it");
        }
        // Testcontainers would use Docker's old builder, which has no caches.
        Process build =
                new ProcessBuilder(
                                DOCKER.resolve("build-image").toString(), archive.toString(), NAME)
                        .redirectErrorStream(true)
                        .start();
        String output = new String(build.getInputStream().readAllBytes(), UTF_8);
        assertThat(build.waitFor()).as(output).isZero();
        return NAME;
    }

    /** Returns true if Testcontainers can run; offline, its helper images may be missing. */
    private static boolean isEngineUsable() {
        try {
            DockerClientFactory engine = DockerClientFactory.instance();
            return engine.isDockerAvailable() && !engine.dockerHostIpAddress().isEmpty();
        } catch (RuntimeException _) {
            return false;
        }
    }

    private static List<String> baseImages() throws IOException {
        return BASE_IMAGE
                .matcher(Files.readString(DOCKER.resolve("Dockerfile")))
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    private static boolean isAvailable(String image) throws InterruptedException {
        DockerClient client = DockerClientFactory.instance().client();
        try {
            client.inspectImageCmd(image).exec();
            return true;
        } catch (NotFoundException _) {
            return isPulled(client, image);
        }
    }

    private static boolean isPulled(DockerClient client, String image) throws InterruptedException {
        try {
            client.pullImageCmd(image).start().awaitCompletion();
            return true;
        } catch (DockerException _) {
            return false;
        }
    }

    private static void require(boolean condition, String problem) {
        String message = "the image is not tested: " + problem;
        assumeTrue(condition, message);
    }
}
