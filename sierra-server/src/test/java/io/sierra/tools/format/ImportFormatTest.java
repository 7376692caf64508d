package io.sierra.tools.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.cli.CommandSpecs;
import io.sierra.tools.ProgressBar;
import io.sierra.tools.imports.ImportFileValidator;
import io.sierra.tools.imports.ImportInput;
import io.sierra.tools.imports.ImportOptions;
import io.sierra.tools.imports.ImportProgressReporter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how files are read and validated, without a server. */
final class ImportFormatTest {
    private static final String JSON = "{\"a\":\"é\\n\"}";

    @TempDir private Path directory;
    private final StringWriter summary = new StringWriter();
    private int progressBars;

    /** Files of one event, with apostrophes for quotation marks, and their options. */
    @SuppressWarnings("StringConcatToTextBlock") // the line endings are under test
    static Stream<List<String>> equalFiles() {
        return Stream.of(
                List.of(
                        "Stream ID,event_name,timestamp,payload,payload_encoding\n"
                                + "s,N,1714979289123,'{''a'':''é\\n''}',json"),
                List.of(
                        "[{'stream':'s','event_name':'N','timestamp':1714979289123,'payload':{'a':'é\\n'}}]"),
                List.of(
                        "{'stream_id':'s','event_name':'N','timestamp':1714979289123,'data':{'a':'é\\n'}}",
                        "--map=payload=data"),
                List.of(
                        "stream, name, timestamp, payload\n"
                                + "s, N, 1714979289123, '{''a'':''é\\n''}'"),
                List.of(
                        "stream,name,timestamp,payload,metadata\n"
                                + "s,N,2024-05-06 09:08:09.123456+02,'{''a'':''é\\n''}',\n"),
                List.of(
                        "\ufeffStream;Name;Timestamp;Payload\r\n"
                                + ";;;\r\n"
                                + "s;N;2024-05-06 09:08:09.123;'{''a'':''é\\n''}'",
                        "--timezone=europe/BERLIN"),
                List.of(
                        "'stream','name','timestamp','payload','metadata'\n"
                                + "'s','N','2024-05-06 07:08:09.123"
                                + " UTC','{\\'a\\':\\'é\\\\n\\'}',\\N\n"),
                List.of(
                        "stream\tname\ttimestamp\tpayload\tmetadata\n"
                                + "s\tN\t1714979289123\t{'a':'é\\\\n'}\tNULL\n",
                        "--format=mysql"),
                List.of(
                        "id,name,type,timestamp,data\n"
                                + "s,other,N,1714979289123,\\x7b2261223a22c3a95c6e227d\n",
                        "--map=stream=id,name=type,payload=data"),
                List.of(
                        "Stream,Name,Timestamp,Payload,Event ID\n"
                                + "s,N,1714979289123,'{''a'':''é\\n''}',",
                        "--map=event_id=Event ID"),
                List.of(
                        "[\n"
                            + "  {'stream':'s',\n"
                            + "'name':'N','timestamp':1714979289123,'event_id':null,'payload':{'a':'é\\n'}}\n"
                            + "]\n"),
                List.of(
                        "{'stream':'s','name':'N','timestamp':1714979289.123,'stream_version':1,'payload':'\\\\x7b2261223a22c3a95c6e227d'}",
                        "--timestamps=S",
                        "--bytea=decode"));
    }

    @ParameterizedTest
    @MethodSource("equalFiles")
    void formats_giveTheSameEvent(List<String> file) throws IOException {
        List<EventLine> events = new ArrayList<>();

        assertThat(validate(file, Long.MAX_VALUE, events)).doesNotContain("line");
        assertThat(events)
                .singleElement()
                .satisfies(event -> {
                    assertThat(event.stream() + event.name()).isEqualTo("sN");
                    assertThat(event.timestampMillis()).isEqualTo(1_714_979_289_123L);
                    assertThat(event.payload()).asString(UTF_8).isEqualTo(JSON);
                    assertThat(event.metadata()).isEmpty();
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"stream,name", "'stream','name'"})
    void concatenatedFilesWithByteOrderMarks_haveNoHeaderAsAnEvent(String header)
            throws IOException {
        List<EventLine> events = new ArrayList<>();
        String part = "\ufeff" + header + "\nstream,N\n";

        assertThat(validate(List.of(part + part), Long.MAX_VALUE, events)).doesNotContain("line");
        assertThat(events).extracting(EventLine::name).containsExactly("N", "N");
    }

    /** The expected message, the file and its options. */
    static Stream<List<String>> badFiles() {
        return Stream.of(
                List.of(
                        "the columns are [id, type]; select a column with --map stream=",
                        "id,type\ns,N"),
                List.of(
                        "--map names the column dta",
                        "stream,name,data\ns,N,1",
                        "--map=payload=dta"),
                List.of("line 4: the row has 1 values", "stream,name\ns,'a\nb'\ns"),
                List.of(
                        "--map names the column dta",
                        "{'stream':'s','name':'N'}",
                        "--map=payload=dta",
                        "--skip-bad"),
                List.of(
                        "gives no year from 1980 to 2299; write",
                        "stream,name,timestamp\ns,N,20240506"),
                List.of("gives no year", "stream,name,timestamp\ns,N,202405060708"),
                List.of("gives no year", "stream,name,timestamp\ns,N,20240506070809"),
                List.of("gives no year", "stream,name,timestamp\ns,N,6052024"),
                List.of("gives no year", "stream,name,timestamp\ns,N,240506"),
                List.of("gives no year", "stream,name,timestamp\ns,N,45418"),
                List.of("not 45418,25", "stream;name;timestamp\ns;N;45418,25"),
                List.of(
                        "the day or the month",
                        "stream,name,timestamp\ns,N,01/02/2024\ns,N,02/02/2024"),
                List.of(
                        "different orders",
                        "stream,name,timestamp\ns,N,31/01/2024\ns,N,01/31/2024",
                        "--skip-bad"),
                List.of("line 3 repeats the header", "stream,name\ns,N\nname,stream\nN,s"),
                List.of(
                        "line 3 repeats the header",
                        "stream,name\ns,N\nName,Stream\nN,s",
                        "--skip-bad"),
                List.of("several rows", "Report\nstream,name\nname,stream\ns,N"),
                List.of(
                        "line 5: name has no value",
                        "# 27' größe, 客户\r\n\r\nA,B,C\r\nstream;name\r\ns;"),
                List.of("the columns [stream, name, größe, 客户]", "stream,name,größe,客户\ns,N"),
                List.of("no row has the columns stream and name; select", "Report\nid,type\ns,N"),
                List.of("line 1: not JSON", "// May\n[\n {\n  'stream':'s',\n  'name':'N'\n }\n]"),
                List.of("looks like an event", "a,N,'Jan 31, 2024'\nstream,name,timestamp\nz,N,1"),
                List.of("looks like an event", "a,N,\nstream,name,timestamp\nz,N,"),
                List.of("looks like an event", "a, N\nstream, name\nz, N"),
                List.of(
                        "several rows",
                        "Events by day, stream, name\n\nstream,name,payload\ns,N,1",
                        "--map=stream=stream"),
                List.of("neither JSON nor CSV", "order-1,Placed"),
                List.of("line 3: name has no value", "sep=;\nstream;name\ns;"),
                List.of(
                        "--timestamps",
                        "stream,name,timestamp,stream_version,event_id,partition_key\ns,N,1714979289,0,%1$s,%1$s"
                                .formatted(new UUID(0, 1))),
                List.of("not CSV", "stream,name\ns,'N"),
                List.of("--timezone", "stream,name,timestamp\ns,N,2024-05-06 07:08:09"),
                List.of(
                        "clock change",
                        "stream,name,timestamp\ns,N,2024-10-27 02:30",
                        "--timezone=Europe/Berlin"),
                List.of("--format mysql", "stream\tname\tpayload\ns\tN\ta\\nb"),
                List.of("--bytea decode", "{'stream':'s','name':'N','payload':'\\\\x7b7d'}"),
                List.of("doubles each backslash", "{'stream':'s','name':'27\\\\' screen'}"),
                List.of(
                        "element 2: name is missing",
                        "[{'stream':'],','name':'\\''},{'stream':'s'}]"),
                List.of("does not end", "[{'stream':'s','name':'N'},"),
                List.of(
                        "line 3: version 1 of stream s follows version 2 in line 2",
                        "stream,name,stream_version\ns,B,2\ns,A,1"),
                List.of("--ignore-versions", "stream,name,stream_version\ns,A,1\ns,B,1"),
                List.of(
                        "line 3: line 2 has the same event_id",
                        "stream,name,event_id\ns,A,%1$s\ns,B,%1$s".formatted(new UUID(0, 1))));
    }

    @ParameterizedTest
    @MethodSource("badFiles")
    void check_namesTheCause(List<String> file) throws IOException {
        CommandLineResult run = check(file.subList(1, file.size()));

        assertThat(run.err()).contains(file.getFirst());
        assertThat(run.exitCode()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"31/01/2024, 2024-02-01", "01/31/2024, 2024-01-02"})
    void laterDate_decidesTheOrderOfDayAndMonth(String later, LocalDate first) throws IOException {
        List<EventLine> events = new ArrayList<>();

        validate(
                List.of("stream,name,timestamp\ns,N,01/02/2024\ns,N," + later),
                Long.MAX_VALUE,
                events);

        assertThat(events).hasSize(2);
        assertThat(events.getFirst().timestampMillis()).isEqualTo(first.toEpochDay() * 86_400_000);
    }

    @Test
    void titleRows_areSkippedWithANote() throws IOException {
        CommandLineResult run =
                check(
                        List.of(
                                "\ufeffOrders; May\n,,\n'客户','Type'\ns,N",
                                "--map=STREAM=客户,name=type"));

        assertThat(run.out()).startsWith("1 events in 1 streams, 0 invalid");
        assertThat(run.err()).contains("2 lines above the header in line 3");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Größe, January 31, 2024",
                "-- parts 1,2,3",
                "// parts 1,2,3",
                "Exported,2024-01-31,",
                "客户,Event,Time"
            })
    void titleWithAsManyCellsAsTheHeader_isSkipped(String title) throws IOException {
        CommandLineResult run = check(List.of(title + "\nstream,name,timestamp\ns,N,2024-01-31"));

        assertThat(run.err()).contains("skipped 1 lines above the header");
        assertThat(run.out()).startsWith("1 events in 1 streams, 0 invalid");
    }

    @Test
    void unknownColumn_isIgnoredWithTheRecommendedOption() throws IOException {
        String file = "stream,name,Remarks\ns,N,checked";

        assertThat(check(List.of(file)).err()).contains("--map stream=stream");
        assertThat(check(List.of(file, "--map", "stream=stream")).exitCode()).isZero();
    }

    @Test
    void eventsAboveTheHeader_areRejected() throws IOException {
        CommandLineResult run = check(List.of("a,N,'1,2'\nstream,name,payload\nz,N,3"));

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).contains("above the header in line 2 looks like an event");
    }

    @Test
    void yearsAndCompactDatesWithTimes_areRejected() throws IOException {
        for (String date : List.of("310120241405", "123120241405", "31012024140500", "2024")) {
            assertThat(check(List.of("stream,name,timestamp\ns,N," + date)).err())
                    .contains("gives no year");
        }
    }

    @Test
    void mappedField_mayBeAbsentFromSomeEvents() throws IOException {
        assertThat(
                        check(
                                        List.of(
                                                "[{'stream':'s','name':'A'},{'stream':'s','name':'B','meta':1}]",
                                                "--map=metadata=meta"))
                                .out())
                .startsWith("2 events in 1 streams, 0 invalid");
    }

    @Test
    void check_describesTheFileAndWarnsOfLateLines() throws IOException {
        CommandLineResult run =
                check(
                        List.of(
                                "stream,name,timestamp,stream_version,partition_key\n"
                                        + "s,A,2024-01-02,1,\n"
                                        + "s,B,2024-01-03,2,\n"
                                        + "s,A,2024-01-01,1,"
                                        + new UUID(0, 1)));

        assertThat(run.exitCode()).isZero();
        assertThat(run.out())
                .contains(
                        "3 events in 2 streams",
                        "2024-01-01T00:00:00Z to 2024-01-03T00:00:00Z",
                        "2  A");
        assertThat(run.err())
                .startsWith("1 lines are older")
                .contains("line 4", "ORDER BY", "unless times go back");
    }

    @ParameterizedTest
    @ValueSource(longs = {4_000, Long.MAX_VALUE})
    void conflicts_areFoundWithAnyAmountOfMemory(long tableBytes) throws IOException {
        String rows =
                IntStream.range(0, 600)
                        .mapToObj(i -> "s%d,N,%d\n".formatted(i % 300, i / 300))
                        .collect(Collectors.joining());
        List<String> file = List.of("stream,name,stream_version\n" + rows + "s1,N,0\ns299,Other,0");

        assertThat(validate(file, tableBytes, new ArrayList<>()))
                .hasLineCount(1)
                .contains("line 603: version 0 of stream s299");
    }

    @Test
    void validFileThatExceedsTheTables_isReadOnce() throws IOException {
        assertThat(validateLargeFile("")).startsWith("2,990 lines skip versions").hasLineCount(1);
        assertThat(summary.toString()).startsWith("3,000 events in 10 streams");
        assertThat(progressBars).as("one for validation, and one for the import").isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2_999})
    void idReusedAfterTheTablesAreFull_isFound(int row) throws IOException {
        assertThat(validateLargeFile("t,N,0," + new UUID(0, row)))
                .contains("line 3002: line %d has the same event_id".formatted(row + 2));
        assertThat(summary.toString()).startsWith("3,001 events in 11 streams, 1 invalid");
    }

    private String validateLargeFile(String lastRow) throws IOException {
        String text =
                IntStream.range(0, 3_000)
                        .mapToObj(i -> "s%d,N,%d,%s\n".formatted(i % 10, i, new UUID(0, i)))
                        .collect(
                                Collectors.joining(
                                        "", "stream,name,stream_version,event_id\n", lastRow));
        return validate(List.of(text), /* tableBytes= */ 20_000, new ArrayList<>());
    }

    @Test
    void dumpOfAnOlderRelease_needsAnOptionForTextThatLooksLikeBytea() throws IOException {
        List<EventLine> events = new ArrayList<>();
        String line =
                "{'stream':'s','name':'N','payload':'\\\\x7b7d','event_id':'%1$s','partition_key':'%1$s'}"
                        .formatted(new UUID(0, 1));

        assertThat(check(List.of(line)).err()).contains("--bytea keep");
        assertThat(validate(List.of(line, "--bytea=keep"), Long.MAX_VALUE, events))
                .doesNotContain("line 1");
        assertThat(events.getFirst().payload()).asString(UTF_8).isEqualTo("\\x7b7d");
    }

    private String write(String text) throws IOException {
        return Files.writeString(directory.resolve("events"), text.replace('\'', '"')).toString();
    }

    private CommandLineResult check(List<String> file) throws IOException {
        return CommandLineResult.of(
                directory,
                Stream.concat(
                                Stream.of("import", "--check", write(file.getFirst())),
                                file.stream().skip(1))
                        .toArray(String[]::new));
    }

    private String validate(List<String> file, long tableBytes, List<EventLine> events)
            throws IOException {
        String[] words =
                Stream.concat(Stream.of("import", "-"), file.stream().skip(1))
                        .toArray(String[]::new);
        var mixins = CommandSpecs.parse(words).subcommand().commandSpec().mixins();
        ImportOptions options =
                (ImportOptions) Objects.requireNonNull(mixins.get("options")).userObject();
        StringWriter text = new StringWriter();
        PrintWriter err = new PrintWriter(text);
        ImportProgressReporter log =
                new ImportProgressReporter(
                        () -> {
                            progressBars++;
                            return new ProgressBar(
                                    err, ProgressBar.Unit.EVENTS, () -> false, () -> 0);
                        },
                        err);
        try (ImportInput input = new ImportInput(write(file.getFirst()), options)) {
            ImportFileValidator validator =
                    new ImportFileValidator(input, options, PartitionKeyRule.TAG, 1, log);
            validator.validate(true, tableBytes, (_, event) -> events.add(event));
            validator.print(new PrintWriter(summary));
        }
        return text.toString();
    }
}
