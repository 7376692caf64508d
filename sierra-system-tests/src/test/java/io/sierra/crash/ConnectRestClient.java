package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** Manages one connector through the REST API of a Connect worker that may be restarting. */
final class ConnectRestClient implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final URI connector;

    ConnectRestClient(int port) {
        connector = URI.create("http://127.0.0.1:" + port + "/connectors/sierra/");
    }

    /** Creates the connector. Returns false if the worker is not ready. */
    boolean tryCreate(Map<String, String> settings) {
        return send("PUT", "config", new ObjectMapper().valueToTree(settings).toString())
                .isPresent();
    }

    /**
     * Stops the task gracefully and starts a new task. Returns false if the worker is not ready.
     */
    boolean tryRestartTask() {
        return send("POST", "tasks/0/restart", "").isPresent();
    }

    void requireNotFailed() {
        String status = send("GET", "status", "").orElse("");
        require(!status.contains("\"FAILED\""), "the connector has failed: %s", status);
    }

    /** Returns the response's body, or empty if the request should be retried. */
    private Optional<String> send(String method, String path, String body) {
        HttpRequest request =
                HttpRequest.newBuilder(connector.resolve(path))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .header("Content-Type", "application/json")
                        .timeout(TIMEOUT)
                        .build();
        try {
            HttpResponse<String> response =
                    http.send(request, HttpResponse.BodyHandlers.ofString());
            require(
                    response.statusCode() != HttpURLConnection.HTTP_BAD_REQUEST,
                    "the worker rejected %s: %s",
                    request,
                    response.body());
            return response.statusCode() / 100 == 2
                    ? Optional.of(response.body())
                    : Optional.empty();
        } catch (IOException _) {
            return Optional.empty();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    @Override
    public void close() {
        http.close();
    }
}
