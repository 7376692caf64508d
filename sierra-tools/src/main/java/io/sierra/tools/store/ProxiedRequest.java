package io.sierra.tools.store;

import java.io.IOException;
import software.amazon.awssdk.core.exception.NonRetryableException;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpResponse;

/** A request through a proxy, whose own rejection the SDK would take for a reply of S3. */
record ProxiedRequest(ExecutableHttpRequest request, HttpProxy proxy)
        implements ExecutableHttpRequest {
    private static final int FORBIDDEN = 403;
    private static final int PROXY_AUTHENTICATION_REQUIRED = 407;

    /** The proxy has not forwarded a request. The SDK would retry after an {@link IOException}. */
    static final class RejectedException extends RuntimeException {
        private RejectedException(String message) {
            super(message);
        }
    }

    @Override
    public HttpExecuteResponse call() throws IOException {
        HttpExecuteResponse response = request.call();
        SdkHttpResponse head = response.httpResponse();
        int status = head.statusCode();
        if (status != PROXY_AUTHENTICATION_REQUIRED && (status != FORBIDDEN || isFromS3(head))) {
            return response;
        }
        response.responseBody().ifPresent(AbortableInputStream::abort);
        String message =
                "the proxy %s rejected the request with status %d; %s, or add the endpoint to NO_PROXY"
                        .formatted(
                                proxy,
                                status,
                                status == FORBIDDEN
                                        ? "allow the endpoint in the proxy"
                                        : "put a valid user and password into the proxy's URL");
        throw NonRetryableException.create(message, new RejectedException(message));
    }

    /** The errors of S3 and STS are XML documents, and usually have a request id. */
    private static boolean isFromS3(SdkHttpResponse head) {
        return head.firstMatchingHeader("x-amz-request-id").isPresent()
                || head.firstMatchingHeader("Content-Type").orElse("").contains("/xml");
    }

    @Override
    public void abort() {
        request.abort();
    }
}
