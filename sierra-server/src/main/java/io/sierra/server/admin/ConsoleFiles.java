package io.sierra.server.admin;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Files of the console. They are in the jar and refer to nothing outside of it. */
final class ConsoleFiles {
    /** Paths of the files, except the first page, which is {@code /}. */
    private static final Pattern PATH = Pattern.compile("/console/([a-z-]+\\.(js|css|svg))");

    private static final Map<String, String> TYPES =
            Map.of(
                    "html", "text/html; charset=utf-8",
                    "js", "text/javascript; charset=utf-8",
                    "css", "text/css; charset=utf-8",
                    "svg", "image/svg+xml");

    /**
     * Allows only scripts from here, and no text as markup: browsers with trusted types refuse it,
     * and the only exception is the worker's address.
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

    /** The worker runs code of users, so it may connect to nothing, not even to the server. */
    private static final String WORKER = "fold-worker.js";

    private static final String WORKER_POLICY =
            "default-src 'none'; script-src 'unsafe-eval'; frame-ancestors 'none'";

    private ConsoleFiles() {}

    /** The page that loads all other files. */
    static Page first() throws IOException {
        return read("index.html", "html");
    }

    /** The file at a path; null if there is none. */
    static @Nullable Page at(String path) throws IOException {
        Matcher matcher = PATH.matcher(path);
        return matcher.matches() && ConsoleFiles.class.getResource(in(matcher.group(1))) != null
                ? read(matcher.group(1), matcher.group(2))
                : null;
    }

    private static Page read(String name, String type) throws IOException {
        try (InputStream file = ConsoleFiles.class.getResourceAsStream(in(name))) {
            if (file == null) {
                throw new IOException("resource missing from the server jar: " + in(name));
            }
            return new Page(
                    HttpResponseStatus.OK,
                    TYPES.getOrDefault(type, "application/octet-stream"),
                    file.readAllBytes(),
                    name.equals(WORKER) ? WORKER_POLICY : POLICY);
        }
    }

    private static String in(String name) {
        return "console/" + name;
    }
}
