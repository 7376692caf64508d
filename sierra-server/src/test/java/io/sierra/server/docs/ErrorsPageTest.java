package io.sierra.server.docs;

import static io.sierra.server.docs.ReferencePageBuilder.code;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.ErrorCode;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.docs.ErrorCatalog.Code;
import io.sierra.server.docs.ErrorCatalog.Example;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.server.testing.ModuleSources;
import io.sierra.testing.IntegrationTest;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Generates the error reference, and checks that it lists every error code. */
@IntegrationTest
final class ErrorsPageTest {
    private static final Path CLI_PACKAGE = Path.of("io/sierra/server/cli");

    /** Matches a possible error code: an upper-case word at the start of a message literal. */
    private static final Pattern FIRST_WORD = Pattern.compile("(?<!\\+ |\\+ \\()\"-?([A-Z]{3,}) ");

    /** Words in capitals that start a message but are no error codes. */
    private static final Set<String> NOT_CODES =
            Set.of(
                    "BACKOFF COMPLETE COUNT DAYS DELAY DRYRUN EMAPPEND ENCRYPTED ERASURES EREAD ERETAIN ETRIM FIELDS FILTERVERSION FORMAT FRACTION FROM HOLD IDLE IDMP JSON MATCH MAXDELIVERIES NAME PRIVATE REJECT REV RSA SINCE STREAMPREFIX TLS UUID VERSION WINDOW YAML"
                            .split(" ", -1));

    @Test
    void everyCodeOfTheServerIsListed() throws IOException {
        Set<String> codes = new TreeSet<>();
        for (Path file :
                ModuleSources.of("sierra-server-common", "sierra-consumers", "sierra-server")) {
            if (canReply(file)) {
                FIRST_WORD
                        .matcher(Files.readString(file))
                        .results()
                        .forEach(word -> codes.add(word.group(1)));
            }
        }
        codes.removeAll(NOT_CODES);
        assertThat(codes).doesNotContainAnyElementsOf(ErrorCatalog.NEVER_SENT);
        Stream.of(ErrorCode.values()).forEach(code -> codes.add(code.name()));
        codes.removeAll(ErrorCatalog.NEVER_SENT);

        assertThat(ErrorCatalog.CODES.stream().map(Code::name))
                .as("add a new error code to ErrorCatalog, or another word to NOT_CODES")
                .containsExactlyElementsOf(codes);
    }

    private static boolean canReply(Path file) {
        return !file.toString().contains(CLI_PACKAGE + File.separator);
    }

    @Test
    void everyFailureHasAnExampleUnderAListedCode() {
        assertThat(
                        ErrorCatalog.EXAMPLES.stream()
                                .<Class<?>>map(example -> example.failure().getClass()))
                .contains(Failure.class.getPermittedSubclasses());
        assertThat(ErrorCatalog.CODES.stream().flatMap(ErrorsPageTest::examplesOf))
                .containsExactlyInAnyOrderElementsOf(ErrorCatalog.EXAMPLES);
    }

    @Test
    void committedPage_matchesGeneratedText() {
        ReferencePageBuilder page = new ReferencePageBuilder("Error codes");
        page.add(
                """
                The first word of an error reply is the error code. Codes never change, so base your error handling on the code and not on the message.
                The connection stays usable after an error unless this page says otherwise.

                For errors at startup and in the server log, see [Troubleshooting](../operate/troubleshooting.md).
                """);
        page.add("## Which errors can I retry");
        page.table(
                List.of("Code", "Meaning", "Was anything written?", "Retry?"),
                ErrorCatalog.CODES.stream().map(ErrorsPageTest::row).toList());
        page.add(
                """
                If a request times out or the connection breaks before the reply, the outcome of an append is unknown too.
                Retry with the same `EVENT_ID` and partition key, on any node. The server stores the event only once.
                A safe retry therefore requires that your application chooses the `EVENT_ID`. See [Concurrency and retries](../develop/concurrency-and-retries.md).

                An error inside the array that `EXEC` returns applies only to that command. The appends of the transaction are stored.
                """);
        for (Code code : ErrorCatalog.CODES) {
            page.add("## " + code.name());
            page.add(code.meaning());
            page.add(code.details());
            examplesOf(code)
                    .forEach(example -> {
                        page.add("```text\n" + ErrorReplies.of(example.failure()) + "\n```");
                        page.add(example.advice());
                    });
        }
        page.add("## Codes that this server never sends");
        page.add("The protocol of the Rust SierraDB also defines the following codes.");
        page.table(
                List.of("Code", "Was anything written?", "Retry?"),
                ErrorCatalog.NEVER_SENT.stream()
                        .map(name -> List.of(code(name), written(name), retry(name)))
                        .toList());
        page.assertCurrent("errors.md", "`ErrorCode`, `ErrorReplies` and `ErrorCatalog`");
    }

    private static Stream<Example> examplesOf(Code code) {
        return ErrorCatalog.EXAMPLES.stream()
                .filter(example ->
                        ErrorReplies.of(example.failure()).startsWith(code.name() + " "));
    }

    private static List<String> row(Code code) {
        String name = code.name();
        return List.of(
                "[%s](#%s)".formatted(code(name), name.toLowerCase(Locale.ROOT)),
                code.meaning(),
                written(name),
                code.retry().isEmpty() ? retry(name) : code.retry());
    }

    private static String written(String code) {
        if (code.equals(ErrorCode.TIMEOUT.name())) {
            return "Not applicable"; // this server sends the code only in pushes
        }
        return ErrorCode.isOutcomeUnknown(code) ? "Unknown" : "No";
    }

    private static String retry(String code) {
        if (ErrorCode.isOutcomeUnknown(code)) {
            return "Yes, with the same `EVENT_ID`";
        }
        assertThat(ErrorCode.isTemporary(code)).as("%s needs advice on retries", code).isTrue();
        return "Yes, after a delay";
    }
}
