package io.sierra.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@IntegrationTest
final class PasswordHashTest {
    private static final byte[] BINARY = {0, (byte) 0xff, 'x', (byte) 0xc3};

    /** Hashes without the system property that makes hashes cheap in other tests. */
    private static PasswordHash hashAtDefaultCost(byte[] password) {
        String lowered = System.clearProperty("sierra.passwordIterations");
        try {
            return PasswordHash.of(password);
        } finally {
            if (lowered != null) {
                System.setProperty("sierra.passwordIterations", lowered);
            }
        }
    }

    @Test
    @SystemTest
    void hash_matchesOnlyItsOwnPassword() {
        PasswordHash hash = hashAtDefaultCost(BINARY);
        PasswordHash again = Objects.requireNonNull(PasswordHash.parse(hash.text()));

        assertThat(hash.text()).matches("pbkdf2:210000:[0-9a-f]{32}:[0-9a-f]{64}");
        assertThat(again).isEqualTo(hash);
        assertThat(again.matches(BINARY)).isTrue();
        assertThat(again.matches("x".getBytes(UTF_8))).isFalse();
    }

    /** The key comes from Python's hashlib.pbkdf2_hmac("sha512", b"secret", bytes(8), 2, 32). */
    @Test
    void matches_hashComputedByPython() {
        PasswordHash hash =
                PasswordHash.parse(
                        "pbkdf2:2:0000000000000000:"
                            + "be00099da405406fad33e90a40f25102af18b8374b8d0a12000e190edc16748d");

        assertThat(Objects.requireNonNull(hash).matches("secret".getBytes(UTF_8))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "pbkdf2:",
                "pbkdf2:99999999:00000000000000000000000000000000:"
                        + "0000000000000000000000000000000000000000000000000000000000000000",
                "2BB80D537B1DA3E38BD30361AA855686BDE0EACD7162FEF6A25FE97BF527A25B"
            })
    void parse_malformedHash_returnsNull(String text) {
        assertThat(PasswordHash.parse(text)).isNull();
    }
}
