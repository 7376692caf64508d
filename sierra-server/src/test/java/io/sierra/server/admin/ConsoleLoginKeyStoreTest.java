package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;

final class ConsoleLoginKeyStoreTest {
    private long nanos;
    private final ConsoleLoginKeyStore keys = new ConsoleLoginKeyStore(() -> nanos);

    private static String id(int number) {
        return HexFormat.of().toHexDigits(number).repeat(4);
    }

    @Test
    void key_expiresAGracePeriodAfterTheConnectionCloses() {
        assertThat(keys.create(id(1))).isTrue();
        byte[] key = keys.find(id(1));
        nanos += 100 * ConsoleLoginKeyStore.GRACE.toNanos();

        keys.release(id(1));
        nanos += ConsoleLoginKeyStore.GRACE.toNanos() - 1;
        assertThat(keys.find(id(1))).isNotNull().isEqualTo(key);
        assertThat(keys.create(id(1))).as("a second connection extends nothing").isFalse();

        nanos++;
        assertThat(keys.find(id(1))).isNull();
        assertThat(keys.create(id(1))).isTrue();
        assertThat(keys.find(id(1))).isNotNull().isNotEqualTo(key);
    }

    @Test
    void malformedId_getsNoKey() {
        assertThat(keys.create("")).isFalse();
        assertThat(keys.create(id(1) + "0")).isFalse();
        assertThat(keys.find("")).isNull();
    }

    @Test
    void numberOfKeys_isLimited() {
        for (int i = 0; i < ConsoleLoginKeyStore.MAX_KEYS; i++) {
            assertThat(keys.create(id(i))).isTrue();
        }
        assertThat(keys.create(id(-1))).isFalse();

        keys.release(id(0));
        nanos += ConsoleLoginKeyStore.GRACE.toNanos();
        assertThat(keys.create(id(-1))).isTrue();
    }
}
