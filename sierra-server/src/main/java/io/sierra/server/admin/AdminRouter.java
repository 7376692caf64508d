package io.sierra.server.admin;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.sierra.cluster.Node;
import java.io.IOException;

/** Maps the paths of the admin port to responses, except for the console's WebSocket. */
record AdminRouter(
        Node node,
        MetricsEndpoint metrics,
        ConsoleOriginPolicy originPolicy,
        ConsoleLoginKeyStore keys) {
    static final String METRICS_PATH = "/metrics";

    /** Returns the response for a path, in a format that the request headers accept. */
    AdminResponse page(String path, HttpHeaders headers) throws IOException {
        String accept = headers.get(HttpHeaderNames.ACCEPT, "");
        return switch (path) {
            case "/health/live" -> probe("live", node.availability().describeClusterThreadHang());
            case "/health/ready" -> probe("ready", ReadinessStatus.of(node).reason());
            case METRICS_PATH -> metrics.page(accept);
            case ConsoleLoginKeyStore.PATH -> key(headers);
            case "/" -> accept.contains(HttpHeaderValues.TEXT_HTML) ? console(headers) : notFound();
            default -> {
                AdminResponse file = ConsoleFiles.at(path);
                yield file == null ? notFound() : file;
            }
        };
    }

    private static AdminResponse probe(String success, String problem) {
        return problem.isEmpty()
                ? AdminResponse.text(HttpResponseStatus.OK, success)
                : AdminResponse.text(HttpResponseStatus.SERVICE_UNAVAILABLE, problem);
    }

    private AdminResponse console(HttpHeaders headers) throws IOException {
        String rejection = originPolicy.rejectionOfHost(headers);
        return rejection == null
                ? ConsoleFiles.indexPage()
                : AdminResponse.text(HttpResponseStatus.FORBIDDEN, rejection);
    }

    private AdminResponse key(HttpHeaders headers) {
        String rejection = originPolicy.rejectionOfHost(headers);
        if (rejection != null) {
            return AdminResponse.text(HttpResponseStatus.FORBIDDEN, rejection);
        }
        byte[] key = keys.find(headers.get(ConsoleLoginKeyStore.HEADER, ""));
        return key == null
                ? AdminResponse.text(HttpResponseStatus.NOT_FOUND, "the saved login has expired")
                : new AdminResponse(HttpResponseStatus.OK, "application/octet-stream", key);
    }

    private static AdminResponse notFound() {
        return AdminResponse.text(
                HttpResponseStatus.NOT_FOUND,
                "not found: use /health/live, /health/ready or /metrics,"
                        + " or open / in a browser for the web console");
    }
}
