package io.sierra.server.admin;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;

/**
 * An HTTP response of the admin port, which serves health checks, metrics and the web console.
 * {@code contentPolicy} is its Content-Security-Policy header.
 */
record AdminResponse(
        HttpResponseStatus status, String contentType, byte[] body, String contentPolicy) {
    private static final String DENY_ALL_POLICY = "default-src 'none'; frame-ancestors 'none'";

    /** Creates a response whose policy forbids scripts and all other resources. */
    AdminResponse(HttpResponseStatus status, String contentType, byte[] body) {
        this(status, contentType, body, DENY_ALL_POLICY);
    }

    static AdminResponse text(HttpResponseStatus status, String line) {
        return new AdminResponse(
                status,
                "text/plain; charset=utf-8",
                (line + System.lineSeparator()).getBytes(StandardCharsets.UTF_8));
    }
}
