package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SampledTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Copies a random store to another partition count, once while the source changes and once at the
 * cutover. The operator follows the advice of each refusal, and only the accepted differences may
 * remain.
 */
@IntegrationTest
final class StoreCopyTest {
    private static final List<String> STREAMS =
            List.of("cart-1", "cart-2", "order-{t1}-1", "order-{t1}-2", "user-1", "timer");
    private static final String JOBS = "jobs";

    /** The options that accept a difference. No refusal may need {@code --ignore-versions}. */
    private static final Pattern OPTION =
            Pattern.compile("--(renumber|keep-deleted|erase|without-policies|without-groups)");

    private static final Pattern COMMAND = Pattern.compile("  (ETRIM|ELATER|ERETAIN|XGROUP) .*");
    private static final int MAX_REJECTIONS = 6;

    @TempDir private Path directory;
    private TransferServerFixture source;
    private TransferServerFixture target;
    private SplittableRandom random = new SplittableRandom(0);
    private final StringBuilder history = new StringBuilder();
    private final Set<String> accepted = new TreeSet<>();
    private final Set<String> trimmed = new HashSet<>();
    private final Set<String> groups = new TreeSet<>();
    private long clock = TransferServerFixture.START_MILLIS;

    static LongStream seeds() {
        return RandomTestSeeds.from(0, 2, 8);
    }

    @BeforeEach
    void start() throws IOException {
        source = new TransferServerFixture(directory.resolve("source"), /* compacts= */ false, 2);
        target = new TransferServerFixture(directory.resolve("target"), /* compacts= */ false, 5);
    }

    @AfterEach
    void stop() throws IOException {
        source.close();
        target.close();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @SampledTest
    void storeThatOnlyGrows_isCopiedExactlyWithoutOptions(long seed) throws Exception {
        random = new SplittableRandom(seed);
        change(this::add);
        CommandLineResult first = target.importFrom(exportDuringAppends());
        assertThat(first.exitCode()).as(first.err()).isZero();
        change(this::add);

        CommandLineResult second = target.importFrom(export());

        assertThat(second.exitCode()).as(second.err()).isZero();
        assertOnlyAcceptedDifferences();
        assertThat(target.feed("event_id"))
                .containsExactlyInAnyOrderElementsOf(source.feed("event_id"));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @SampledTest
    void anyOtherStore_differsOnlyAsAccepted(long seed) throws Exception {
        random = new SplittableRandom(seed);
        change(seed % 2 == 0 ? this::add : this::addOrRemove);
        importFollowingAdvice(exportDuringAppends());
        change(this::addOrRemove);

        importFollowingAdvice(export());

        assertOnlyAcceptedDifferences();
    }

    private interface Step {
        void run(String stream) throws IOException;
    }

    private void change(Step step) throws IOException {
        for (int i = random.nextInt(20, 50); i > 0; i--) {
            step.run(STREAMS.get(random.nextInt(STREAMS.size())));
        }
    }

    private void add(String stream) throws IOException {
        int action = random.nextInt(10);
        if (stream.equals("timer") || action == 0) {
            send(
                    source,
                    "ELATER",
                    "+" + random.nextInt(1, 99) + "d",
                    stream,
                    "Due",
                    "due" + ++clock);
        } else if (action == 1) {
            send(source, "XADD", JOBS, ++clock + "-*", "job", clock);
        } else if (action == 2 && !stream.contains("{")) {
            source.snapshot(stream, ++clock);
        } else {
            // Events share milliseconds, and the clock sometimes goes back.
            clock += random.nextInt(3);
            long millis = random.nextInt(10) == 0 ? clock - 5 : clock;
            send(source, "EAPPEND", stream, "Added", "e" + random.nextInt(3), "TIMESTAMP", millis);
        }
    }

    private void addOrRemove(String stream) throws IOException {
        List<RespReply> events = eventsOf(source, stream);
        switch (random.nextInt(24)) {
            case 0, 1 -> trim(stream, "KEEP", random.nextInt(3));
            case 2 -> trim(stream, "ALL");
            case 3 -> trim(JOBS, "KEEP", 1, "FORCE");
            case 4, 5 -> send(source, "ELATER", "NEVER", stream);
            case 6 -> {
                if (!events.isEmpty() && !trimmed.contains(stream)) {
                    long version = random.nextInt(events.size());
                    send(source, "EERASE", stream, version, version);
                }
            }
            case 7 -> send(source, "ERETAIN", "log-*", "DAYS", random.nextInt(1, 99));
            case 8 -> {
                String group = "workers-" + groups.size();
                groups.add(group);
                send(source, "XGROUP", "CREATE", JOBS, group, "0", "MKSTREAM");
            }
            default -> add(stream);
        }
    }

    private void trim(String stream, Object... range) throws IOException {
        trimmed.add(stream);
        send(source, Stream.concat(Stream.of("ETRIM", stream), Stream.of(range)).toArray());
    }

    private void send(TransferServerFixture store, Object... command) throws IOException {
        history.append(store == source ? "source " : "target ")
                .append(List.of(command))
                .append('\n');
        store.call(command);
    }

    private Path export() {
        return source.exportTo(directory.resolve("all.jsonl"));
    }

    private Path exportDuringAppends() throws Exception {
        FutureTask<Void> writer =
                new FutureTask<>(() -> {
                    change(this::add);
                    return null;
                });
        Thread.ofPlatform().start(writer);
        Path file = export();
        writer.get();
        return file;
    }

    private void importFollowingAdvice(Path file) throws IOException {
        Set<String> options = new TreeSet<>();
        for (int rejections = 0; ; rejections++) {
            List<Object> before = contentsOfTarget();
            CommandLineResult run = target.importFrom(file, options.toArray(String[]::new));
            history.append("import ").append(options).append(": ").append(run.err());
            if (run.exitCode() == 0) {
                accepted.addAll(options);
                runCommandsIn(run);
                return;
            }
            assertThat(rejections).as("refusals in:%n%s", history).isLessThan(MAX_REJECTIONS);
            assertThat(contentsOfTarget()).as("after a refusal in:%n%s", history).isEqualTo(before);
            List<String> offered =
                    OPTION.matcher(run.err()).results().map(MatchResult::group).toList();
            boolean removes =
                    random.nextBoolean() && run.err().matches("(?s).*\n  E(TRIM|LATER) .*");
            if (removes) {
                runCommandsIn(run);
            } else {
                assertThat(offered).as("options in:%n%s", history).isNotEmpty();
                options.add(offered.get(random.nextInt(offered.size())));
            }
        }
    }

    private void runCommandsIn(CommandLineResult run) throws IOException {
        for (String line : run.err().lines().filter(COMMAND.asMatchPredicate()).toList()) {
            send(target, (Object[]) line.strip().split(" ", -1));
        }
    }

    private void assertOnlyAcceptedDifferences() throws IOException {
        boolean keepsDeleted = accepted.contains("--keep-deleted");
        for (String stream : Stream.concat(STREAMS.stream(), Stream.of(JOBS)).toList()) {
            List<RespReply> expected = eventsOf(source, stream);
            List<RespReply> actual = eventsOf(target, stream);
            if (keepsDeleted && trimmed.contains(stream) && actual.size() > expected.size()) {
                actual = actual.subList(actual.size() - expected.size(), actual.size());
            }
            boolean keepsVersions = !(accepted.contains("--renumber") && trimmed.contains(stream));
            assertThat(actual).as("%s after:%n%s", stream, history).hasSameSizeAs(expected);
            for (int i = 0; i < expected.size(); i++) {
                List<String> fields =
                        new ArrayList<>(List.of("event_id", "timestamp", "partition_key"));
                if (!(keepsDeleted && expected.get(i).get("event_name").text().equals("$erased"))) {
                    fields.addAll(List.of("event_name", "payload", "metadata"));
                }
                if (keepsVersions) {
                    fields.add("stream_version");
                }
                assertThat(valuesOf(actual.get(i), fields))
                        .as("%s after:%n%s", stream, history)
                        .isEqualTo(valuesOf(expected.get(i), fields));
            }
            if (keepsVersions) {
                assertThat(target.lastVersion(stream))
                        .as("%s after:%n%s", stream, history)
                        .isEqualTo(source.lastVersion(stream));
            }
        }
        assertThat(deadlinesOf(target)).as("%s", history).containsAll(deadlinesOf(source));
        if (!keepsDeleted) {
            assertThat(deadlinesOf(target)).as("%s", history).isEqualTo(deadlinesOf(source));
        }
        assertThat(policiesOf(target)).as("%s", history).isEqualTo(policiesOf(source));
        if (!groups.isEmpty()) {
            assertThat(target.call("XINFO", "GROUPS", JOBS).elements())
                    .extracting(group -> group.get("name").text())
                    .containsExactlyInAnyOrderElementsOf(groups);
        }
    }

    private List<Object> contentsOfTarget() throws IOException {
        List<Object> contents = new ArrayList<>(deadlinesOf(target));
        for (String stream : STREAMS) {
            contents.add(eventsOf(target, stream));
        }
        return contents;
    }

    private static List<RespReply> eventsOf(TransferServerFixture store, String stream)
            throws IOException {
        return store.call("ESCAN", stream, "-", "+", "COUNT", 1_000).events();
    }

    private static List<List<String>> deadlinesOf(TransferServerFixture store) throws IOException {
        List<String> fields = List.of("stream_id", "due", "event_id", "event_name", "payload");
        return store.call("ELATERS").get("deadlines").elements().stream()
                .map(deadline -> valuesOf(deadline, fields))
                .toList();
    }

    private static List<List<String>> policiesOf(TransferServerFixture store) throws IOException {
        return store.call("ERETAIN").elements().stream()
                .map(policy -> valuesOf(policy, List.of("pattern", "keep", "count")))
                .toList();
    }

    private static List<String> valuesOf(RespReply map, List<String> fields) {
        return fields.stream().map(field -> map.get(field).text()).toList();
    }
}
