package io.sierra.server.e2e;

import static io.sierra.server.e2e.CommandForms.NAME;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.e2e.CommandForms.Word;
import io.sierra.server.spec.CommandSpec;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.LongRunningTest;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.SystemTest;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends every command of commands.json, in every form, to a server with the smallest documented
 * heap. Any reply is acceptable, and so is a closed connection, but the server must keep serving
 * and its live heap must stay bounded.
 */
@Timeout(value = 1800, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
final class EveryCommandMemoryTest {
    private static final int MEBIBYTE = 1 << 20;

    /** A quarter of the 448 MB that the server requires. */
    private static final String HEAP = "112m";

    /** Almost the longest argument for which a command other than a write gets memory. */
    private static final int LONG_BYTES = 4 * MEBIBYTE;

    /** Almost the longest argument of a write, which has no memory reserved for copies. */
    private static final int LONG_WRITE_BYTES = 28 * MEBIBYTE;

    /** Makes a name almost as long as a stream id can be. */
    private static final String PADDING = "x".repeat(200);

    /** How long each form is repeated. Raise it to search for slow leaks. */
    private static final Duration TIME_PER_FORM =
            Duration.ofMillis(Long.getLong("sierra.millisPerCommand", 80));

    /** The idle server, the state budget of 16 MB, and partly filled indexes and caches. */
    private static final long MAX_LIVE_BYTES = 56L * MEBIBYTE;

    private static final String END = "end-of-requests";

    /** Commands that have no valid form here. Any other command must succeed in some form. */
    private static final Set<String> ALWAYS_REJECTED =
            Set.of(
                    "acl load",
                    "acl save",
                    "asking",
                    "auth",
                    "cluster",
                    "discard",
                    "eack",
                    "echeck",
                    "eidentify",
                    "erecover",
                    "eresize",
                    "erestore",
                    "eunsub",
                    "exec",
                    "get",
                    "readonly",
                    "readwrite",
                    "watch",
                    "xgroup create");

    private final Map<String, List<List<Word>>> commands = new LinkedHashMap<>();
    private final Set<String> writes = new HashSet<>();
    private @TempDir Path directory;
    private ServerProcess server;
    private int names;

    @BeforeEach
    void start() throws IOException {
        for (CommandSpec command : CommandTable.load().all()) {
            if (command.flags().contains("write")) {
                writes.add(command.name());
            }
            for (CommandSpec each : command.selfAndSubcommands()) {
                if (each.subcommands().isEmpty()) {
                    String name = each.name().replace('|', ' ');
                    commands.put(name, CommandForms.of(name, each));
                }
            }
        }
        server = ServerLauncher.startWithHeap(directory, HEAP);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void everyCommand_succeedsInSomeForm() throws Exception {
        Map<String, String> rejected = new LinkedHashMap<>();
        for (String command : commands.keySet()) {
            List<String> replies = new ArrayList<>();
            for (List<Word> form : commands.getOrDefault(command, List.of())) {
                try (RespClient client = connect()) {
                    client.sendRaw(request(form));
                    replies.add(client.readFrame());
                }
            }
            if (replies.stream().allMatch(reply -> reply.startsWith("-"))) {
                rejected.put(command, replies.getFirst());
            }
        }
        rejected.keySet().removeAll(ALWAYS_REJECTED);
        assertThat(rejected).as("commands that need a sample in CommandForms").isEmpty();
    }

    @Test
    @LongRunningTest
    void veryLongAndVeryManyArguments() throws Exception {
        for (List<List<Word>> forms : commands.values()) {
            Set<Object> covered = new HashSet<>();
            for (List<Word> form : forms) {
                for (int i = 0; i < form.size(); i++) {
                    Word word = form.get(i);
                    if (word.spec() != null && covered.add(word.spec())) {
                        List<Word> changed = new ArrayList<>(form);
                        changed.set(i, huge(word, writes.contains(form.getFirst().text())));
                        send(changed, 1, _ -> request(changed));
                    }
                    if (word.repeated() != null && covered.add(List.of(word.repeated()))) {
                        sendWithManyArguments(form);
                    }
                }
            }
        }
        assertHeapIsBounded();
    }

    /** Sends ever more arguments, unless a slow command would then outlast the socket timeout. */
    private void sendWithManyArguments(List<Word> form) throws Exception {
        for (int times : new int[] {1000, 10_000, 45_000}) {
            String padding = times > 10_000 ? "" : PADDING;
            List<Word> many = CommandForms.repeat(form, times, n -> n + padding);
            long start = System.nanoTime();
            send(many, 1, _ -> request(many));
            if (Duration.ofNanos(System.nanoTime() - start).toSeconds() >= 1) {
                return;
            }
        }
    }

    private static Word huge(Word word, boolean isWrite) {
        if (!word.isNumber()) {
            return word.lengthened(isWrite && !word.isName() ? LONG_WRITE_BYTES : LONG_BYTES);
        }
        boolean isWait = word.spec() != null && word.spec().name().matches("milliseconds|timeout");
        return isWait ? word : word.with("999999999");
    }

    @Test
    void everNewNames_aloneAndInTransactions() throws Exception {
        for (List<List<Word>> forms : commands.values()) {
            Set<Word> covered = new HashSet<>();
            for (List<Word> form : forms) {
                if (covered.addAll(form.stream().filter(Word::isName).toList())) {
                    List<Word> wide = CommandForms.repeat(form, 20, n -> "-" + n);
                    send(wide, Integer.MAX_VALUE, _ -> request(renamed(wide)));
                }
            }
            List<Word> form = forms.getFirst();
            send(form, 1, _ -> "MULTI\r\n" + request(form).repeat(200) + "EXEC\r\n");
        }
        assertHeapIsBounded();
    }

    /** Gives the last name a new value, and in every second request, all names. */
    private List<Word> renamed(List<Word> form) {
        String suffix = names++ + PADDING;
        Word last = form.stream().filter(Word::isName).toList().getLast();
        return form.stream()
                .map(word -> names % 2 == 0 || word.equals(last) ? word.plus(suffix) : word)
                .toList();
    }

    /** Sends requests on a new connection, until all are sent or the time for one form is over. */
    private void send(List<Word> form, int count, IntFunction<String> requests) throws Exception {
        try (RespClient client = connect()) {
            long deadline = System.nanoTime() + TIME_PER_FORM.toNanos();
            int sent = 0;
            do {
                StringBuilder batch = new StringBuilder();
                for (int end = Math.min(count, sent + Math.clamp(sent, 1, 200));
                        sent < end;
                        sent++) {
                    batch.append(requests.apply(sent));
                }
                exchange(client, batch.toString());
            } while (sent < count && System.nanoTime() - deadline < 0);
        } catch (EOFException | SocketException _) {
            // The server may close a connection, as QUIT asks it to.
        } catch (SocketTimeoutException e) {
            throw new AssertionError("no reply to " + describe(form), e);
        }
        try (RespClient client = new RespClient(server.address())) {
            assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
        } catch (IOException e) {
            throw new AssertionError("no reply after " + describe(form) + ": " + server.log(), e);
        }
    }

    /** Connects, and restores the stream, group and consumer that the forms refer to. */
    private RespClient connect() throws IOException, InterruptedException {
        RespClient client = new RespClient(server.address());
        exchange(
                client,
                "HELLO 3\r\nXADD %1$s * f v\r\nXGROUP CREATE %1$s %1$s 0\r\n".formatted(NAME));
        return client;
    }

    /** Sends requests while it discards their replies. */
    private static void exchange(RespClient client, String requests)
            throws IOException, InterruptedException {
        Thread writer =
                Thread.startVirtualThread(() -> {
                    try {
                        client.sendRaw(requests + "DISCARD\r\nPING " + END + "\r\n");
                    } catch (IOException _) {
                        // The reader also notices that the connection is closed.
                    }
                });
        String frame;
        do {
            frame = client.readFrame();
        } while (!frame.endsWith(END + "\r\n"));
        writer.join();
    }

    private void assertHeapIsBounded() throws Exception {
        assertThat(server.liveHeapBytes()).isLessThan(MAX_LIVE_BYTES);
    }

    private static String request(List<Word> form) {
        return RespClient.request(form.stream().map(Word::text).toArray(String[]::new));
    }

    private static String describe(List<Word> form) {
        Stream<String> words =
                form.stream()
                        .limit(12)
                        .map(Word::text)
                        .map(text -> text.length() > 40 ? "<" + text.length() + " bytes>" : text);
        return words.toList() + " (" + form.size() + " words)";
    }
}
