package io.sierra.server.testing;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Controls one page in a headless Chromium through the DevTools protocol. */
public final class HeadlessBrowser implements AutoCloseable {
    /** The name of the executable on Debian. */
    public static final String PROGRAM = "chromium";

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String LISTENING = "DevTools listening on ";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int MILLIS_BETWEEN_LOOKS = 20;

    /** A function that returns "x,y" of a point at which the mouse hits an element, or "". */
    private static final String FIND_POINT =
            """
            (target => {
                if (!target) return '';
                target.scrollIntoView({block: 'nearest', inline: 'nearest'});
                const points = [...target.getClientRects()].flatMap(box => [0.5, 0.9].map(
                        share => [box.left + share * box.width, box.top + box.height / 2]));
                return points.find(point => target.contains(document.elementFromPoint(...point)))?.join() ?? '';
            })
            """;

    /**
     * A function that cancels the next click if it misses the selected element, and otherwise
     * clears {@code isClickPending}. A disabled element receives no click.
     */
    private static final String GUARD_CLICK =
            """
            (selector => {
                removeEventListener('click', window.clickGuard, true);
                window.isClickPending = !document.querySelector(selector)?.disabled;
                window.clickGuard = event => {
                    if (document.querySelector(selector)?.contains(event.target)) {
                        window.isClickPending = false;
                    } else if (window.isClickPending) {
                        event.preventDefault();
                        event.stopImmediatePropagation();
                    }
                };
                addEventListener('click', window.clickGuard, true);
            })
            """;

    private final Path profile;
    private final Process process;
    private final HttpClient http = HttpClient.newHttpClient();
    private final WebSocket socket;
    private final BlockingQueue<JsonNode> answers = new LinkedBlockingQueue<>();
    private final String session;
    private final Semaphore loads = new Semaphore(0);
    private volatile boolean hasNetworkChanged;
    private int lastId;

    /** Starts Chromium with an empty profile. */
    public HeadlessBrowser() throws IOException, InterruptedException {
        profile = Files.createTempDirectory("sierra-browser");
        process =
                new ProcessBuilder(
                                PROGRAM,
                                "--headless=new",
                                "--no-sandbox", // the sandbox does not work as root
                                "--disable-gpu",
                                "--disable-background-networking",
                                "--no-first-run",
                                "--remote-debugging-port=0",
                                "--user-data-dir=" + profile,
                                "about:blank")
                        .redirectErrorStream(true)
                        .start();
        socket =
                http.newWebSocketBuilder()
                        .buildAsync(URI.create(address(process.inputReader())), new Listener())
                        .join();
        JsonNode page = call(null, "Target.createTarget", parameters().put("url", "about:blank"));
        session =
                call(
                                null,
                                "Target.attachToTarget",
                                parameters()
                                        .put("targetId", page.path("targetId").asText())
                                        .put("flatten", true))
                        .path("sessionId")
                        .asText();
        call(session, "Page.enable", parameters());
        call(session, "Network.enable", parameters());
    }

    private static String address(BufferedReader output) throws IOException {
        String line = output.readLine();
        while (line != null && !line.startsWith(LISTENING)) {
            line = output.readLine();
        }
        if (line == null) {
            throw new IOException(PROGRAM + " has not started");
        }
        Thread.ofPlatform()
                .daemon()
                .name("browser-output")
                .start(() -> output.lines().forEach(_ -> {}));
        return line.substring(LISTENING.length());
    }

    private static ObjectNode parameters() {
        return JSON.createObjectNode();
    }

    /**
     * Loads a page afresh. Chromium aborts all requests when any network interface of the machine
     * changes, for example because a container starts, so such a load is retried.
     */
    public void open(String address) {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        do {
            load("about:blank");
            hasNetworkChanged = false;
            load(address);
        } while (hasNetworkChanged && System.nanoTime() < end);
    }

    private void load(String address) {
        loads.drainPermits();
        call(session, "Page.navigate", parameters().put("url", address));
        awaitLoad(address);
    }

    private void awaitLoad(String address) {
        try {
            if (!loads.tryAcquire(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new AssertionError(address + " did not load within " + TIMEOUT);
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    public void look(int width, int height, boolean isDark) {
        call(
                session,
                "Emulation.setDeviceMetricsOverride",
                parameters()
                        .put("width", width)
                        .put("height", height)
                        .put("deviceScaleFactor", 1)
                        .put("mobile", false));
        ObjectNode media = parameters();
        media.putArray("features")
                .addObject()
                .put("name", "prefers-color-scheme")
                .put("value", isDark ? "dark" : "light");
        call(session, "Emulation.setEmulatedMedia", media);
    }

    /** Sets the time zone, such as {@code Europe/Berlin}. */
    public void timeZone(String name) {
        call(session, "Emulation.setTimezoneOverride", parameters().put("timezoneId", name));
    }

    /** Evaluates JavaScript, awaiting a promise if needed, and returns the result as text. */
    public String evaluate(String expression) {
        JsonNode answer =
                call(
                        session,
                        "Runtime.evaluate",
                        parameters()
                                .put("expression", expression)
                                .put("awaitPromise", true)
                                .put("returnByValue", true));
        if (answer.has("exceptionDetails")) {
            throw new AssertionError(expression + ": " + answer.path("exceptionDetails"));
        }
        return answer.path("result").path("value").asText();
    }

    /** Returns the text of the first element that matches, or an empty string. */
    public String textOf(String selector) {
        return evaluate("document.querySelector(%s)?.innerText ?? ''".formatted(quoted(selector)));
    }

    /** Waits until the first element that matches the selector contains {@code text}. */
    public void await(String selector, String text) {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        while (!textOf(selector).contains(text)) {
            if (System.nanoTime() > end) {
                throw new AssertionError(
                        "'%s' is not in %s but: %s%nThe page: %s"
                                .formatted(text, selector, textOf(selector), textOf("body")));
            }
            try {
                Thread.sleep(MILLIS_BETWEEN_LOOKS);
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    /** Replaces the text of a field, as a user would. */
    public void type(String selector, String text) {
        evaluate(
                "(e => { e.focus(); e.select?.(); })(document.querySelector(%s))"
                        .formatted(quoted(selector)));
        call(session, "Input.insertText", parameters().put("text", text));
    }

    /**
     * Scrolls to an element and clicks it with the mouse. Tries again if a refresh moves or
     * replaces the element before the click arrives. Fails if a user could not reach it.
     */
    public void click(String selector) {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        do {
            String point =
                    evaluate(GUARD_CLICK + "(" + quoted(selector) + ");" + findPoint(selector));
            if (!point.isEmpty()) {
                clickAt(point);
                if (!Boolean.parseBoolean(evaluate("window.isClickPending"))) {
                    return;
                }
            }
        } while (System.nanoTime() < end);
        throw unreachable(selector);
    }

    /** Like {@link #click} with a single attempt, for an element that cannot move. */
    public void clickOnce(String selector) {
        String point = evaluate(findPoint(selector));
        if (point.isEmpty()) {
            throw unreachable(selector);
        }
        clickAt(point);
    }

    private static String findPoint(String selector) {
        return FIND_POINT + "(document.querySelector(" + quoted(selector) + "))";
    }

    private AssertionError unreachable(String selector) {
        return new AssertionError(
                selector
                        + " is missing, outside the window or covered: "
                        + evaluate(
                                "document.querySelector(%s)?.outerHTML"
                                        .formatted(quoted(selector))));
    }

    private void clickAt(String point) {
        for (String type : List.of("mousePressed", "mouseReleased")) {
            call(
                    session,
                    "Input.dispatchMouseEvent",
                    parameters()
                            .put("type", type)
                            .put("x", Double.parseDouble(point.substring(0, point.indexOf(','))))
                            .put("y", Double.parseDouble(point.substring(point.indexOf(',') + 1)))
                            .put("button", "left")
                            .put("clickCount", 1));
        }
    }

    /** Clicks on an element that loads a page, and waits for that page. */
    public void clickAndAwaitLoad(String selector) {
        loads.drainPermits();
        clickOnce(selector);
        awaitLoad("the page after a click on " + selector);
    }

    /** A screenshot of the page as PNG. */
    public byte[] picture() {
        return Base64.getDecoder()
                .decode(
                        call(session, "Page.captureScreenshot", parameters())
                                .path("data")
                                .asText());
    }

    private static String quoted(String text) {
        return JSON.getNodeFactory().textNode(text).toString();
    }

    private synchronized JsonNode call(@Nullable String to, String method, ObjectNode parameters) {
        int id = ++lastId;
        ObjectNode message = parameters().put("id", id).put("method", method);
        message.set("params", parameters);
        if (to != null) {
            message.put("sessionId", to);
        }
        socket.sendText(message.toString(), /* last= */ true).join();
        try {
            JsonNode answer = answers.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (answer == null || answer.path("id").asInt() != id || answer.has("error")) {
                throw new AssertionError(method + ": " + answer);
            }
            return answer.path("result");
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() throws IOException {
        List<ProcessHandle> all =
                Stream.concat(process.descendants(), Stream.of(process.toHandle())).toList();
        socket.abort();
        http.close();
        all.forEach(ProcessHandle::destroyForcibly);
        all.forEach(one -> one.onExit().orTimeout(10, TimeUnit.SECONDS).join());
        try (Stream<Path> files = Files.walk(profile)) {
            files.sorted(Comparator.reverseOrder()).forEach(HeadlessBrowser::delete);
        }
    }

    private static void delete(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Receives DevTools responses, and the events that {@link #open} waits for. */
    private final class Listener implements WebSocket.Listener {
        private final StringBuilder text = new StringBuilder();

        @Override
        public @Nullable CompletionStage<?> onText(
                WebSocket from, CharSequence part, boolean isLast) {
            text.append(part);
            if (isLast) {
                try {
                    JsonNode message = JSON.readTree(text.toString());
                    if (message.has("id")) {
                        answers.add(message);
                    } else if (message.path("method").asText().equals("Page.loadEventFired")) {
                        loads.release();
                    } else if (message.at("/params/errorText")
                            .asText()
                            .equals("net::ERR_NETWORK_CHANGED")) {
                        hasNetworkChanged = true;
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                text.setLength(0);
            }
            from.request(1);
            return null;
        }
    }
}
