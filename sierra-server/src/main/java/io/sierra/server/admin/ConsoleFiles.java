package io.sierra.server.admin;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Serves the console's static files from the jar. The files reference no external resources. */
final class ConsoleFiles {
    /** Matches the paths of all files except the index page, which is {@code /}. */
    private static final Pattern PATH = Pattern.compile("/console/([a-z-]+\\.(js|css|svg))");

    private static final Map<String, String> TYPES =
            Map.of(
                    "html", "text/html; charset=utf-8",
                    "js", "text/javascript; charset=utf-8",
                    "css", "text/css; charset=utf-8",
                    "svg", "image/svg+xml");

    /**
     * The content security policy. Allows only same-origin scripts, and uses Trusted Types to
     * forbid turning strings into markup. The only Trusted Types policy is for the worker's URL.
     */
    private static final String POLICY =
            String.join(
                    "; ",
                    "default-src 'none'",
                    "script-src 'self'",
                    "style-src 'self'",
                    "img-src 'self'",
                    "connect-src 'self'",
                    "worker-src 'self'",
                    "require-trusted-types-for 'script'",
                    "trusted-types fold-worker",
                    "base-uri 'none'",
                    "form-action 'none'",
                    "frame-ancestors 'none'");

    /** This worker runs user-supplied code, so its policy forbids all network access. */
    private static final String WORKER = "fold-worker.js";

    private static final String WORKER_POLICY =
            "default-src 'none'; script-src 'unsafe-eval'; frame-ancestors 'none'";

    private ConsoleFiles() {}

    static AdminResponse indexPage() throws IOException {
        return read("index.html", "html");
    }

    static @Nullable AdminResponse at(String path) throws IOException {
        Matcher matcher = PATH.matcher(path);
        return matcher.matches()
                        && ConsoleFiles.class.getResource(resourcePath(matcher.group(1))) != null
                ? read(matcher.group(1), matcher.group(2))
                : null;
    }

    private static AdminResponse read(String name, String type) throws IOException {
        try (InputStream file = ConsoleFiles.class.getResourceAsStream(resourcePath(name))) {
            if (file == null) {
                throw new IOException(
                        "resource missing from the server jar: " + resourcePath(name));
            }
            return new AdminResponse(
                    HttpResponseStatus.OK,
                    TYPES.getOrDefault(type, "application/octet-stream"),
                    file.readAllBytes(),
                    name.equals(WORKER) ? WORKER_POLICY : POLICY);
        }
    }

    private static String resourcePath(String name) {
        return "console/" + name;
    }
}
