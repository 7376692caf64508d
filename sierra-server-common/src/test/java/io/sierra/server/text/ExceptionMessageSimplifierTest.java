package io.sierra.server.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ExceptionMessageSimplifierTest {
    @ParameterizedTest
    @CsvSource({
        "failed: java.io.IOException: disk full, failed: disk full",
        "java.nio.file.AccessDeniedException: /srv/data, access denied: /srv/data",
        "java.nio.channels.ClosedChannelException, closed channel error",
        "stream shop.PaymentException, stream shop.PaymentException"
    })
    void classNames_becomeWords(String text, String expected) {
        assertThat(ExceptionMessageSimplifier.withoutClassNames(text)).isEqualTo(expected);
    }
}
