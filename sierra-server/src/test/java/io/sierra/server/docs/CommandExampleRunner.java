package io.sierra.server.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Runs an example of the command reference, and prints the replies in the style of redis-cli. */
final class CommandExampleRunner {
    private static final String PUSH = "(push)";
    private static final String SHOWN_TIME = "1767225600000";
    private static final Pattern STEP = Pattern.compile("(?m)^(?=> |\\(push\\)$)");
    private static final Pattern WORD = Pattern.compile("'([^']*)'|\\S+");
    private static final Pattern SAMPLE_PART = Pattern.compile("\\s*\\.\\.\\.\\s*|\\s+|\\d+|.");

    /** A random UUID, or a time in milliseconds that may be the first half of an entry id. */
    private static final Pattern VARYING =
            Pattern.compile(
                    "\\p{XDigit}{8}-\\p{XDigit}{4}-(?<version>[47])[-\\p{XDigit}]{21}"
                            + "|\\b(?<time>\\d{13})\\b(-\\d+)?");

    private final RespClient client;
    private final String source;
    private final Queue<RespReply> pushes = new ArrayDeque<>();
    private final Map<String, String> shownUuids = new HashMap<>();
    private final Map<String, String> realByShown = new HashMap<>();

    private CommandExampleRunner(RespClient client, String source) {
        this.client = client;
        this.source = source;
    }

    /** Runs the example on a new connection and returns its transcript. */
    static String run(InetSocketAddress server, String source) {
        try (RespClient client = new RespClient(server)) {
            CommandExampleRunner example = new CommandExampleRunner(client, source);
            var _ = example.call("HELLO 3");
            StringBuilder transcript = new StringBuilder();
            for (String step : STEP.split(source, -1)) {
                transcript.append(example.step(step));
            }
            if (!source.contains("> QUIT")) {
                var _ = example.call("RESET"); // Ends subscriptions before the next example.
            }
            return transcript.toString();
        } catch (IOException e) {
            throw new UncheckedIOException(source, e);
        }
    }

    private String step(String step) throws IOException {
        String[] lineAndSample = step.split("\n", 2);
        String line = lineAndSample[0];
        String sample = lineAndSample[1].strip();
        RespReply reply = line.equals(PUSH) ? nextPush() : call(line.substring(2));
        String shown = VARYING.matcher(print(reply)).replaceAll(this::stable).stripTrailing();
        assertThat(reply.isError())
                .as("whether the reply to %s is an error: %s", line, shown)
                .isEqualTo(sample.startsWith("(error)"));
        if (sample.isEmpty()) {
            return line + "\n" + shown + "\n";
        }
        assertThat(shown.strip()).as("reply to %s", line).matches(patternOf(sample));
        return step;
    }

    private RespReply call(String line) throws IOException {
        List<String> words =
                WORD.matcher(line)
                        .results()
                        .map(word -> word.group(1) == null ? word.group() : word.group(1))
                        .map(word -> realByShown.getOrDefault(word, word))
                        .toList();
        client.send(words.toArray(String[]::new));
        RespReply reply = RespReply.read(client);
        // SUBSCRIBE and its relatives reply with a push.
        while (reply.type() == '>' && !words.getFirst().endsWith("SUBSCRIBE")) {
            pushes.add(reply);
            reply = RespReply.read(client);
        }
        return reply;
    }

    private RespReply nextPush() throws IOException {
        return pushes.isEmpty() ? RespReply.read(client) : pushes.remove();
    }

    /** Replaces a value that differs between runs. Later commands may use the replacement. */
    private String stable(MatchResult match) {
        String real = match.group();
        String time = match.group("time");
        String shown = real;
        if (time != null) {
            long distance = Math.abs(System.currentTimeMillis() - Long.parseLong(time));
            shown =
                    distance < Duration.ofHours(1).toMillis()
                            ? real.replace(time, SHOWN_TIME)
                            : real;
        } else if (!source.contains(real)) {
            shown = shownUuids.computeIfAbsent(real, _ -> sampleUuid(match.group("version")));
        }
        realByShown.put(shown, real);
        return shown;
    }

    private String sampleUuid(String version) {
        String random =
                UUID.nameUUIDFromBytes(("id " + shownUuids.size()).getBytes(UTF_8)).toString();
        String start = version.equals("7") ? "019b76da-a800-" : random.substring(0, 14);
        return start + version + random.substring(15);
    }

    private static Pattern patternOf(String sample) {
        StringBuilder regex = new StringBuilder();
        for (MatchResult match : SAMPLE_PART.matcher(sample).results().toList()) {
            String part = match.group();
            if (part.contains("...")) {
                regex.append(".*?");
            } else if (part.isBlank()) {
                regex.append("\\s+");
            } else {
                regex.append(Character.isDigit(part.charAt(0)) ? "\\d+" : Pattern.quote(part));
            }
        }
        return Pattern.compile(regex.toString(), Pattern.DOTALL);
    }

    private static String print(RespReply reply) {
        String text = RespClient.textOf(reply.text());
        return switch (reply.type()) {
            case '+' -> text;
            case '-' -> "(error) " + text;
            case ':' -> "(integer) " + text;
            case '_' -> "(nil)";
            case '#' -> "(" + reply.bool() + ")";
            case '$' -> '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
            case '=' -> text.substring("txt:".length()).replace("\r", "");
            default -> printElements(reply);
        };
    }

    private static String printElements(RespReply reply) {
        boolean isMap = reply.type() == '%';
        List<RespReply> elements = reply.elements();
        int count = isMap ? elements.size() / 2 : elements.size();
        String format = "%" + Integer.toString(count).length() + "s" + (isMap ? "# " : ") ");
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            RespReply value = elements.get(isMap ? 2 * i + 1 : i);
            String arrow = value.elements().isEmpty() ? " => " : " =>\n";
            String item = (isMap ? print(elements.get(2 * i)) + arrow : "") + print(value);
            String label = format.formatted(i + 1);
            lines.add(label + item.replace("\n", "\n" + " ".repeat(label.length())));
        }
        return lines.isEmpty()
                ? "(empty " + (isMap ? "hash)" : "array)")
                : String.join("\n", lines);
    }
}
