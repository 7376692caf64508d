package io.sierra.tools.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.sierra.protocol.argument.TimestampUnit;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the values that other systems write. Apostrophes stand for quotation marks. */
final class ForeignFileTest {
    private static final String ID = "550e8400-e29b-41d4-a716-446655440000";
    private static final List<String> POSITION =
            List.of(
                    "'partition_id':1",
                    "'partition_sequence':2",
                    "'stream_version':3",
                    "'event_id':'" + ID + "'",
                    "'partition_key':'" + ID + "'");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "638505760890000000", // .NET ticks
                "133594528890000000", // Windows file time
                "13359452889000000", // microseconds since 1601
                "28582988", // minutes
                "2460436.797", // Julian day
                "45418", // spreadsheet day
                "20240506",
                "202405060708",
                "311220242359",
                "20240506070809",
                "20240506070809123"
            })
    void timeInAnUnsupportedUnit_isRejectedWithoutAdviceOfAUnit(String number) {
        String line = "{'stream':'s','name':'N','timestamp':" + number + "}";

        assertThatExceptionOfType(BadLineException.class)
                .isThrownBy(() -> json(line, null))
                .withMessageContaining("ISO 8601")
                .withMessageNotContaining("--timestamps");
        for (TimestampUnit unit :
                List.of(
                        TimestampUnit.SECONDS,
                        TimestampUnit.MICROSECONDS,
                        TimestampUnit.NANOSECONDS)) {
            assertThatExceptionOfType(BadLineException.class).isThrownBy(() -> json(line, unit));
        }
    }

    @Test
    void millisecondsInAFileOfMicroseconds_areRejected() {
        assertThatExceptionOfType(BadLineException.class)
                .isThrownBy(() ->
                        json(
                                "{'stream':'s','name':'N','timestamp':1714979289000}",
                                TimestampUnit.MICROSECONDS))
                .withMessageContainingAll("looks like milliseconds", "omit --timestamps");
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 20240506, 1714979289, 9_223_372_036_854L})
    void export_isNotChecked(long millis) throws BadLineException {
        EventLine event =
                json(
                        "{'stream':'1.23457E+17','name':'-','payload':'\\\\x7b7d','timestamp':%d,%s}"
                                .formatted(millis, String.join(",", POSITION)),
                        null);

        assertThat(event.isExported()).isTrue();
        assertThat(event.timestampMillis()).isEqualTo(millis);
        assertThat(event.payload()).asString(UTF_8).isEqualTo("\\x7b7d");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4})
    void lineWithSomeFieldsOfAnExport_isForeign(int missing) throws BadLineException {
        List<String> fields = new ArrayList<>(POSITION);
        fields.remove(missing);
        String line =
                "{'stream':'s','name':'N','timestamp':1714979289,%s}"
                        .formatted(String.join(",", fields));

        assertThatExceptionOfType(BadLineException.class)
                .isThrownBy(() -> json(line, null))
                .withMessageContaining("--timestamps s");
        EventLine event = json(line, TimestampUnit.SECONDS);
        assertThat(event.timestampMillis()).isEqualTo(1_714_979_289_000L);
        assertThat(event.isExported()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "550E8400E29B41D4A716446655440000",
                "{" + ID + "}",
                "urn:uuid:" + ID,
                ID + " "
            })
    void uuid_hasTheSpellingsOfAnAppend(String text) throws Exception {
        EventLine event = csv("stream,name,event_id,partition_key\ns,N,%1$s,%1$s".formatted(text));

        assertThat(event.eventId()).isEqualTo(UUID.fromString(ID)).isEqualTo(event.partitionKey());
    }

    @ParameterizedTest
    @ValueSource(strings = {"42", "-1", "123456789012345678901234567890"})
    void integer_isAStreamId(String number) throws BadLineException {
        assertThat(json("{'stream':" + number + ",'name':'N'}", null).stream()).isEqualTo(number);
    }

    @ParameterizedTest
    @ValueSource(strings = {"1e17", "order-5e10", "v1.2e3", "a+1", "-a", "1.5", "10.0.0.1", "e"})
    void similarStreamId_isAccepted(String stream) throws Exception {
        assertThat(csv("stream,name\n" + stream + ",N").stream()).isEqualTo(stream);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '!',
            quoteCharacter = '`',
            textBlock =
                    """
                    stream,name                ! 1.23457E+17,N       ! has rounded
                    stream;name                ! 1,23457E+17;N       ! has rounded
                    stream,name                ! 1.23457E17,N        ! has rounded
                    stream,name                ! 1E+17,N             ! has rounded
                    stream,name                ! order-1.23457e+17,N ! has rounded
                    stream;name;stream_version ! s;N;1,2E+11         ! has rounded
                    stream,name,timestamp      ! s,N,1.71498E+12     ! has rounded
                    stream,name,event_id       ! s,N,1.23457E+17     ! has rounded
                    stream,name                ! 42.0,N              ! formatted number
                    stream;name                ! 100,234;N           ! formatted number
                    stream,name                ! 1 234 567,N         ! formatted number
                    stream,name                ! s ,N                ! ends with a space
                    stream,name                ! s, N                ! ends with a space
                    stream,name,timestamp      ! s,N,01022024140500  ! starts with 0
                    stream,name,event_id       ! s,N,7               ! --ignore-field event_id
                    stream,name,partition_key  ! s,N,tenant          ! --ignore-field partition_key
                    stream,name,event_id       ! s,N,0x550E8400E29B41D4A716446655440000 ! byte order
                    stream,name,event_id       ! s,N,\\x550e8400e29b41d4a716446655440000 ! byte order
                    stream,name,stream_version ! s,N,v1              ! --ignore-field stream_version
                    stream,name,stream_version ! s,N,-1              ! --ignore-field stream_version
                    stream,name,payload        ! s,N,-               ! payload is only a dash
                    stream,name,metadata       ! s,N,—               ! metadata is only a dash
                    stream,name                ! -,N                 ! stream is only a dash
                    stream,name,erased         ! s,N,true            ! unknown field erased
                    stream,name                ! ------,----         ! underline
                    stream,name                ! ======,====         ! underline
                    stream | name              ! -------+------      ! underline
                    |stream|name|              ! |:--|--:|           ! underline
                    """)
    void valueThatHasLostItsMeaning_isRejected(String header, String row, String message) {
        assertThatExceptionOfType(BadLineException.class)
                .isThrownBy(() -> csv(header + "\n" + row))
                .withMessageContaining(message);
    }

    /** Event ids derive from these bytes. */
    @Test
    void csvRow_keepsItsJsonForm() throws Exception {
        String longText = "é".repeat(10_000);
        CsvReader rows =
                rowsOf("Stream,name,payload\ns,N,'\u001f/\t\\''" + "'\n" + longText + ",N,NULL");

        assertThat(textOf(rows.next()))
                .isEqualTo("{'stream':'s','name':'N','payload':'\\u001F/\\t\\\\\\''}");
        assertThat(textOf(rows.next()))
                .isEqualTo("{'stream':'" + longText + "','name':'N','payload':null}");
    }

    private static String textOf(@Nullable ChunkedBuffer record) {
        return record == null
                ? ""
                : new String(record.copy(0, record.lengthBytes()), UTF_8).replace('"', '\'');
    }

    private static EventLine json(String line, @Nullable TimestampUnit unit)
            throws BadLineException {
        return read(line, syntax(unit, /* isCsv= */ false));
    }

    private static EventLine csv(String file) throws IOException, BadLineException {
        return read(textOf(rowsOf(file).next()), syntax(null, /* isCsv= */ true));
    }

    private static EventLine read(String line, ImportParsingOptions syntax)
            throws BadLineException {
        byte[] bytes = line.replace('\'', '"').getBytes(UTF_8);
        ChunkedBuffer buffer = new ChunkedBuffer();
        buffer.write(bytes, 0, bytes.length);
        return EventLineReader.read(buffer, syntax, _ -> {}, _ -> {});
    }

    /** Returns a reader that has read the header. */
    private static CsvReader rowsOf(String file) throws IOException, BadLineException {
        byte[] bytes = file.replace('\'', '"').getBytes(UTF_8);
        CsvReader rows =
                new CsvReader(
                        new ByteArrayInputStream(bytes),
                        CsvReader.textOf(bytes),
                        syntax(null, /* isCsv= */ true),
                        ImportFormat.CSV,
                        1 << 20,
                        _ -> {});
        var _ = rows.next();
        return rows;
    }

    private static ImportParsingOptions syntax(@Nullable TimestampUnit unit, boolean isCsv) {
        return new ImportParsingOptions(
                unit,
                null,
                Map.of(),
                null,
                isCsv,
                isCsv,
                new DateNormalizer(() -> {}),
                new ImportValueOptions(),
                new ConcurrentHashMap<>());
    }
}
