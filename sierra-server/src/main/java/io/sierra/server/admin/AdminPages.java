package io.sierra.server.admin;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.sierra.cluster.Node;
import java.io.IOException;

/** The pages of the admin port, except the console's connection. */
final class AdminPages {
    private final Node node;
    private final Metrics metrics;
    private final ConsoleVisitors visitors;
    private final TabKeys keys;

    AdminPages(Node node, Metrics metrics, ConsoleVisitors visitors, TabKeys keys) {
        this.node = node;
        this.metrics = metrics;
        this.visitors = visitors;
        this.keys = keys;
    }

    /**
     * The page with this path.
     *
     * @param headers of the request, which name the formats that the reader accepts
     */
    Page page(String path, HttpHeaders headers) throws IOException {
        String accept = headers.get(HttpHeaderNames.ACCEPT, "");
        return switch (path) {
            case "/health/live" -> Page.text(HttpResponseStatus.OK, "live");
            case "/health/ready" -> {
                String reason = Readiness.of(node).reason();
                yield reason.isEmpty()
                        ? Page.text(HttpResponseStatus.OK, "ready")
                        : Page.text(HttpResponseStatus.SERVICE_UNAVAILABLE, reason);
            }
            case "/metrics" -> metrics.page(accept);
            case TabKeys.PATH -> key(headers);
            case "/" -> accept.contains(HttpHeaderValues.TEXT_HTML) ? console(headers) : nothing();
            default -> {
                Page file = ConsoleFiles.at(path);
                yield file == null ? nothing() : file;
            }
        };
    }

    private Page console(HttpHeaders headers) throws IOException {
        String refusal = visitors.refusalOfHost(headers);
        return refusal == null
                ? ConsoleFiles.first()
                : Page.text(HttpResponseStatus.FORBIDDEN, refusal);
    }

    private Page key(HttpHeaders headers) {
        String refusal = visitors.refusalOfHost(headers);
        if (refusal != null) {
            return Page.text(HttpResponseStatus.FORBIDDEN, refusal);
        }
        byte[] key = keys.find(headers.get(TabKeys.HEADER, ""));
        return key == null
                ? Page.text(HttpResponseStatus.NOT_FOUND, "the saved login has expired")
                : new Page(HttpResponseStatus.OK, "application/octet-stream", key);
    }

    private static Page nothing() {
        return Page.text(
                HttpResponseStatus.NOT_FOUND,
                "not found: use /health/live, /health/ready or /metrics,"
                        + " or open / in a browser for the web console");
    }
}
