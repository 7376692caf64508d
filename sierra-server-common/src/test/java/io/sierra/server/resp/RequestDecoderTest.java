package io.sierra.server.resp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RequestDecoderTest {
    /** Limits of 100 bytes per string, 150 per request, 10 elements, 2 levels and 64 per line. */
    private static final RespLimits TIGHT = new RespLimits(100, 150, 10, 2, 64);

    private static final String MIXED =
            "*3\r\n$4\r\nECHO\r\n+simple\r\n=7\r\ntxt:abc\r\n"
                    + "PING 'it''s'\r\n".replace("''", "\\'")
                    + "\r\n*0\r\n*-1\r\n"
                    + "*2\r\n$0\r\n\r\n$6\r\na\r\nb\0c\r\n"
                    + "*4\r\n$1\r\nx\r\n*2\r\n%1\r\n+a\r\n:1\r\n~0\r\n_\r\n,1.5\r\n";

    private static final List<List<String>> MIXED_WORDS =
            List.of(
                    List.of("ECHO", "simple", "abc"),
                    List.of("PING", "it's"),
                    List.of("", "a\r\nb\0c"),
                    List.of("x", "", "", "1.5"));

    @Test
    void decode_pipeline_givesRequestsInOrder() throws ProtocolException {
        DecoderDriver driver = DecoderDriver.of(MIXED);

        assertThat(driver.words()).isEqualTo(MIXED_WORDS);
        assertThat(driver.unreadBytes()).isZero();
        assertThat(driver.isInsideRequest()).isFalse();
    }

    @Test
    void inlineRequest_doesNotInheritTheSizeOfThePreviousRequest() throws ProtocolException {
        RequestDecoder decoder = new RequestDecoder(RespLimits.DEFAULT);
        String requests = "*1\r\n$5000\r\n" + "x".repeat(5000) + "\r\nPING\r\n";
        ByteBuf bytes = Unpooled.copiedBuffer(requests, StandardCharsets.US_ASCII);

        assertThat(decoder.decode(bytes)).isNotNull();
        assertThat(decoder.lastRequestBytes()).isGreaterThan(5000);
        assertThat(decoder.decode(bytes)).isNotNull();
        assertThat(decoder.lastRequestBytes()).isBetween(4L, 200L);
    }

    /** Idle connections must not keep their last request in memory, which may hold a password. */
    @Test
    void decode_doesNotRetainTheReturnedRequest() throws Exception {
        RequestDecoder decoder = new RequestDecoder(RespLimits.DEFAULT);
        ByteBuf bytes = Unpooled.copiedBuffer("*1\r\n$4\r\nPING\r\n", StandardCharsets.US_ASCII);
        WeakReference<Arguments> request = new WeakReference<>(decoder.decode(bytes));

        for (int i = 0; i < 100 && request.get() != null; i++) {
            System.gc();
        }

        assertThat(request.refersTo(null)).isTrue();
        assertThat(decoder.hasPartialRequest()).isFalse();
    }

    @Test
    void decode_byteByByte_returnsTheSameRequests() throws ProtocolException {
        DecoderDriver driver = new DecoderDriver(RespLimits.DEFAULT).feedByteByByte(MIXED);

        assertThat(driver.words()).isEqualTo(MIXED_WORDS);
    }

    @Test
    void decode_splitAnywhere_returnsTheSameRequests() throws ProtocolException {
        for (int split = 0; split <= MIXED.length(); split++) {
            DecoderDriver driver = new DecoderDriver(RespLimits.DEFAULT);
            driver.feed(MIXED.substring(0, split)).feed(MIXED.substring(split));
            assertThat(driver.words()).as("split at %s", split).isEqualTo(MIXED_WORDS);
        }
    }

    @Test
    void decode_preservesTheRespTypeOfEachElement() throws ProtocolException {
        String[] frames = {
            "$1⏎c⏎",
            "+s⏎",
            "=5⏎txt:v⏎",
            "=5⏎mkd:v⏎",
            ":-5⏎",
            "(123⏎",
            "_⏎",
            "#t⏎",
            ",1.5⏎",
            "*1⏎+a⏎",
            "%1⏎+a⏎+b⏎",
            "~1⏎+a⏎",
            ">1⏎+a⏎",
            "!1⏎x⏎"
        };
        String input = "*" + frames.length + "⏎" + String.join("", frames);
        Arguments request = DecoderDriver.of(input.replace("⏎", "\r\n")).requests().getFirst();

        List<ArgumentKind> kinds =
                IntStream.range(0, request.count()).mapToObj(request::kind).toList();
        assertThat(kinds).containsExactly(ArgumentKind.values());
        assertThat(request.text(2)).isEqualTo("v");
        assertThat(request.text(4)).isEqualTo("-5");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    *abc⏎             | invalid multibulk length
                    *⏎                | invalid multibulk length
                    *+1⏎              | invalid multibulk length
                    *01⏎              | invalid multibulk length
                    *-0⏎              | invalid multibulk length
                    *2147483648⏎      | invalid multibulk length
                    *9999999999999999999999⏎ | invalid multibulk length
                    *1⏎$-1⏎           | invalid bulk length
                    *1⏎$abc⏎          | invalid bulk length
                    *1⏎$⏎             | invalid bulk length
                    *1⏎$536870913⏎    | invalid bulk length
                    *1⏎=3⏎            | invalid bulk length
                    *1⏎*-1⏎           | invalid multibulk length
                    *1⏎x              | expected '$', got 'x'
                    *1⏎:12a⏎          | invalid number
                    *1⏎:9223372036854775808⏎ | invalid number
                    "open⏎            | unbalanced quotes in request
                    'open⏎            | unbalanced quotes in request
                    "a"b⏎             | unbalanced quotes in request
                    """,
            quoteCharacter = '`')
    void decode_malformedFrame_failsWithTheRedisErrorText(String input, String problem) {
        assertFails(input.replace("⏎", "\r\n"), RespLimits.DEFAULT, problem);
    }

    @Test
    void decode_attributeFrame_isAProtocolError() {
        assertFails("*2\r\n$4\r\nPING\r\n|1\r\n", RespLimits.DEFAULT, "expected '$', got '|'");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET / HTTP/1.1\r\n",
                "get /index HTTP/1.0\n",
                "POST / HTTP/1.1\r\n",
                "Host: localhost\r\n",
                "\026\003\001"
            })
    void decode_httpOrTlsInput_failsWithoutAReply(String input) {
        ProtocolException failure =
                catchThrowableOfType(ProtocolException.class, () -> DecoderDriver.of(input));

        assertThat(failure.errorReply()).isNull();
    }

    @Test
    void decode_afterProtocolError_failsAgain() {
        RequestDecoder decoder = new RequestDecoder(RespLimits.DEFAULT);
        ByteBuf bad = Unpooled.copiedBuffer("*x\r\n", StandardCharsets.US_ASCII);
        ByteBuf good = Unpooled.copiedBuffer("PING\r\n", StandardCharsets.US_ASCII);

        assertThatThrownBy(() -> decoder.decode(bad)).isInstanceOf(ProtocolException.class);
        assertThatThrownBy(() -> decoder.decode(good)).isInstanceOf(ProtocolException.class);
    }

    @Test
    void decode_protocolError_hasNoStackTrace() {
        ProtocolException failure =
                catchThrowableOfType(ProtocolException.class, () -> DecoderDriver.of("*x\r\n"));

        assertThat(failure.getStackTrace()).isEmpty();
    }

    @Test
    void decode_bulkStringTerminator_isNotValidated() throws ProtocolException {
        assertThat(DecoderDriver.of("*1\r\n$4\r\nPINGxx*1\r\n$1\r\nxyy").words())
                .containsExactly(List.of("PING"), List.of("x"));
    }

    @Test
    void decode_inlineCommand_handlesQuotesAndEscapesLikeRedis() throws ProtocolException {
        assertThat(DecoderDriver.of("ECHO \"he\\x41 \\n llo\" 'a\\'b' \"\" a\"b\"\n").words())
                .containsExactly(List.of("ECHO", "heA \n llo", "a'b", "", "ab"));
    }

    @Test
    void decode_nonStringCommandName_isRejectedAndDecodingContinues() throws ProtocolException {
        DecoderDriver driver = DecoderDriver.of("*2\r\n:5\r\n$1\r\nx\r\nPING\r\n");

        assertThat(driver.requests().getFirst().rejection())
                .isEqualTo("INVALIDARG invalid type for command name");
        assertThat(driver.requests().getLast().isKeyword(0, "PING")).isTrue();
    }

    @Test
    void decode_bulkAboveTheLimit_isRejectedAndDecodingContinues() throws ProtocolException {
        String tooLarge = "*3\r\n$1\r\nx\r\n$101\r\n" + "y".repeat(101) + "\r\n$1\r\nz\r\n";
        DecoderDriver driver = new DecoderDriver(TIGHT).feedByteByByte(tooLarge + "PING\r\n");

        assertThat(driver.requests().getFirst().rejection())
                .isEqualTo("ERR argument of 101 bytes is larger than the limit of 100");
        assertThat(driver.words()).containsExactly(List.of(), List.of("PING"));
    }

    @Test
    void decode_bulkAtTheLimit_isAccepted() throws ProtocolException {
        DecoderDriver driver =
                new DecoderDriver(TIGHT)
                        .feed("*2\r\n$1\r\nx\r\n$100\r\n" + "y".repeat(100) + "\r\n");

        assertThat(driver.words()).containsExactly(List.of("x", "y".repeat(100)));
    }

    @Test
    void decode_requestAboveTheLimit_isRejectedAndDecodingContinues() throws ProtocolException {
        String half = "$76\r\n" + "y".repeat(76) + "\r\n";
        DecoderDriver driver =
                new DecoderDriver(TIGHT).feed("*3\r\n$1\r\nx\r\n" + half + half + "PING\r\n");

        assertThat(driver.requests().getFirst().rejection())
                .isEqualTo("ERR command is larger than the limit of 150 bytes");
        assertThat(driver.words()).containsExactly(List.of(), List.of("PING"));
    }

    @Test
    void decode_arrayAboveTheLimit_isAProtocolError() throws ProtocolException {
        assertFails("*11\r\n", TIGHT, "invalid multibulk length");
        assertThat(new DecoderDriver(TIGHT).feed("*10\r\n" + "+a\r\n".repeat(10)).requests())
                .hasSize(1);
        assertFails("*1\r\n*11\r\n", TIGHT, "invalid multibulk length");
    }

    @Test
    void decode_nestingAboveTheLimit_isAProtocolError() throws ProtocolException {
        assertFails("*1\r\n*1\r\n*1\r\n*1\r\n", TIGHT, "too deep nesting");
        assertThat(new DecoderDriver(TIGHT).feed("*2\r\n+x\r\n*1\r\n*1\r\n+a\r\n").requests())
                .hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({
        "PING ,too big inline request",
        "*,too big mbulk count string",
        "'*1\r\n$',too big bulk count string",
        "'*1\r\n+',too big bulk count string"
    })
    void decode_lineAboveTheLimit_isAProtocolError(String start, String problem) {
        assertFails(start + "1".repeat(70), TIGHT, problem);
        assertFails(start + "1".repeat(70) + "\r\n", TIGHT, problem);
    }

    @Test
    void decode_lineFeedOnly_waitsForMore() throws ProtocolException {
        assertThat(DecoderDriver.of("*1\n$4\nPING\n").requests()).isEmpty();
    }

    @Test
    void decode_declaredLength_isNotAllocatedBeforeTheBytesArrive() throws ProtocolException {
        long before = usedMemory();
        DecoderDriver[] drivers = new DecoderDriver[64];
        for (int i = 0; i < drivers.length; i++) {
            drivers[i] = DecoderDriver.of("*1000000\r\n$33554432\r\nx");
        }
        long used = usedMemory() - before;

        assertThat(drivers[0].isInsideRequest()).isTrue();
        assertThat(used).isLessThan(64L << 20); // 2 GiB were declared.
    }

    @Test
    void decode_memoryBudgetExhausted_isRejectedAndDecodingContinues() throws ProtocolException {
        int length = 100_000;
        for (int left : new int[] {0, length / 4, length / 2}) {
            List<Long> taken = new ArrayList<>();
            DecoderDriver driver = new DecoderDriver(RespLimits.DEFAULT, memory(left, taken));
            driver.feed("*2\r\n$4\r\nECHO\r\n$" + length + "\r\n");
            for (int i = 0; i < 10; i++) {
                driver.feed("x".repeat(length / 10));
            }
            driver.feed("\r\nPING\r\n");

            assertThat(driver.requests().getFirst().rejection())
                    .startsWith("MAILBOXFULL limits.memory_bytes is used up");
            assertThat(driver.words()).containsExactly(List.of(), List.of("PING"));
        }
    }

    @Test
    void decode_longInlineCommandWithoutMemory_isRejectedAndNotBuffered() throws ProtocolException {
        DecoderDriver driver =
                new DecoderDriver(RespLimits.DEFAULT, memory(/* left= */ -1, new ArrayList<>()));
        String command = "ECHO " + "x".repeat(20_000);

        assertThat(driver.feed(command).unreadBytes()).isZero();
        driver.feed("x\r\n" + command + "\r\nPING\r\n");

        assertThat(driver.words()).containsExactly(List.of(), List.of(), List.of("PING"));
        assertThat(driver.requests().subList(0, 2))
                .allSatisfy(request -> assertThat(request.rejection()).startsWith("MAILBOXFULL"));
    }

    @Test
    void rejectPartialRequest_atAnyPosition_keepsTheNextRequest() throws ProtocolException {
        String value = "$20000\r\n" + "x".repeat(20_000) + "\r\n";
        for (String request :
                List.of("*3\r\n" + value + value + "$1\r\ny\r\n", "x".repeat(20_000) + "\r\n")) {
            for (int cut = request.length() - 15; cut < request.length(); cut++) {
                DecoderDriver driver = DecoderDriver.of(request.substring(0, cut));

                driver.rejectPartialRequest().feed(request.substring(cut) + "PING\r\n");

                assertThat(driver.requests().getFirst().rejection()).startsWith("MAILBOXFULL");
                assertThat(driver.words()).containsExactly(List.of(), List.of("PING"));
            }
        }
    }

    @Test
    void rejectPartialRequest_keepsAShortRequest() throws ProtocolException {
        DecoderDriver driver = DecoderDriver.of("*1\r\n$5\r\nMUL").rejectPartialRequest();

        assertThat(driver.feed("TI\r\n").words()).containsExactly(List.of("MULTI"));
    }

    @Test
    void decode_smallRequests_reserveNoMemory() throws ProtocolException {
        List<Long> taken = new ArrayList<>();
        DecoderDriver driver = new DecoderDriver(RespLimits.DEFAULT, memory(/* left= */ 0, taken));
        String request = "*2\r\n$4\r\nECHO\r\n$10000\r\n" + "x".repeat(10_000) + "\r\n";

        assertThat(driver.feed(request.repeat(100)).requests()).hasSize(100);
        assertThat(taken).isEmpty();
    }

    @Test
    void decode_manyArguments_reserveMemoryForEach() throws ProtocolException {
        List<Long> taken = new ArrayList<>();
        DecoderDriver driver =
                new DecoderDriver(RespLimits.DEFAULT, memory(Integer.MAX_VALUE, taken));
        driver.feed("*10000\r\n" + "$1\r\nx\r\n".repeat(10_000));

        assertThat(driver.requests()).hasSize(1);
        assertThat(taken.stream().mapToLong(Long::longValue).sum()).isGreaterThan(900_000);
    }

    /** Returns a budget of {@code left} bytes that records its reservations in {@code taken}. */
    private static RequestMemoryBudget memory(long left, List<Long> taken) {
        return new RequestMemoryBudget() {
            @Override
            public boolean tryReserve(long lengthBytes, long requestBytes) {
                boolean fits =
                        taken.stream().mapToLong(Long::longValue).sum() + lengthBytes <= left;
                if (fits) {
                    taken.add(lengthBytes);
                }
                return fits;
            }

            @Override
            public long limitBytes() {
                return 1 << 20;
            }
        };
    }

    private static long usedMemory() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private static void assertFails(String input, RespLimits limits, String problem) {
        String expected = "ERR Protocol error: " + problem;
        assertThatThrownBy(() -> new DecoderDriver(limits).feed(input))
                .isInstanceOfSatisfying(
                        ProtocolException.class,
                        failure -> assertThat(failure.errorReply()).isEqualTo(expected));
        assertThatThrownBy(() -> new DecoderDriver(limits).feedByteByByte(input))
                .as("byte by byte")
                .isInstanceOfSatisfying(
                        ProtocolException.class,
                        failure -> assertThat(failure.errorReply()).isEqualTo(expected));
    }
}
