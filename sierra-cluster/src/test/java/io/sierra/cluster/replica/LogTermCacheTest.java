package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class LogTermCacheTest {
    @Test
    void fullCache_keepsTheTermsOfARunningCopy_andTheNewestTerms() {
        LogTermCache terms = new LogTermCache();
        for (int term = 1_000; term < 1_100; term++) {
            terms.note(10L * term, term);
        }

        terms.note(10, 1);
        for (int term = 2; term < 500; term++) {
            terms.note(10L * term, term);
            assertThat(terms.termAt(10L * term)).isEqualTo(term);
            assertThat(terms.termAt(10L * (term - 1))).isEqualTo(term - 1);
        }

        assertThat(terms.termAt(10_990)).isEqualTo(1_099);
    }
}
