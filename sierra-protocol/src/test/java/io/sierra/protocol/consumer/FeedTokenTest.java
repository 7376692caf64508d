package io.sierra.protocol.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class FeedTokenTest {
    private static final FeedToken SAMPLE =
            new FeedToken(
                    FeedToken.filterHashOf(List.of(utf8("Placed")), utf8("order-")),
                    new long[] {0, 300, 1},
                    new int[] {EventHash.UNKNOWN, EventHash.of(1, 2, 3), EventHash.UNKNOWN});

    @Test
    void encode_keepsTheFormatThatConsumersHaveStored() {
        assertThat(SAMPLE.encode()).isEqualTo("Ab6DdooDAKwCJd4ZJAEAAAAAoBN5Dw");
    }

    @Test
    void decode_returnsWhatWasEncoded() {
        SplittableRandom random = new SplittableRandom(1);
        for (int run = 0; run < 200; run++) {
            FeedToken token = FeedToken.atStart(random.nextInt(), random.nextInt(1, 1025));
            Arrays.setAll(token.next(), _ -> random.nextLong() >>> random.nextInt(1, 64));
            Arrays.setAll(token.hashes(), id -> token.next()[id] == 0 ? 0 : random.nextInt());

            assertThat(FeedToken.decode(utf8(token.encode())))
                    .usingRecursiveComparison()
                    .isEqualTo(token);
        }
    }

    @Test
    void tokenOf32Partitions_isUrlSafeAndShorterThan500Characters() {
        FeedToken token = FeedToken.atStart(-1, 32);
        Arrays.fill(token.next(), (1L << 49) - 1);
        Arrays.fill(token.hashes(), -1);

        assertThat(token.encode()).matches("[A-Za-z0-9_-]{1,499}");
    }

    @Test
    void decode_rejectsTruncatedAndAlteredText() {
        byte[] text = utf8(SAMPLE.encode());
        for (int i = 0; i < text.length - 1; i++) {
            byte[] altered = text.clone();
            altered[i] = (byte) (text[i] == 'A' ? 'B' : 'A');
            for (byte[] invalid : List.of(Arrays.copyOf(text, i), altered, utf8("größe" + i))) {
                assertThatIllegalArgumentException()
                        .isThrownBy(() -> FeedToken.decode(invalid))
                        .withMessageContaining("truncated, altered");
            }
        }
    }

    @Test
    void filterHash_ignoresOrderAndDuplicatesOfNames() {
        byte[] none = {};
        int hash = FeedToken.filterHashOf(List.of(utf8("a"), utf8("b")), none);

        assertThat(FeedToken.filterHashOf(List.of(utf8("b"), utf8("a"), utf8("b")), none))
                .isEqualTo(hash);
        assertThat(FeedToken.filterHashOf(List.of(utf8("ab")), none)).isNotEqualTo(hash);
        assertThat(FeedToken.filterHashOf(List.of(utf8("b")), utf8("a"))).isNotEqualTo(hash);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(UTF_8);
    }
}
