package io.sierra.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SegmentIdTest {
    @Test
    void numberOf_segmentDirectoryName_returnsSegmentNumber() {
        for (int number : new int[] {0, 7, 1_234_567_890, Integer.MAX_VALUE - 1}) {
            String directory = new SegmentId(3, number).directory();
            String name = directory.substring(directory.lastIndexOf('/') + 1);
            assertThat(SegmentId.parseDirectoryName(name)).isEqualTo(number);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "1",
                "00000000010",
                "000000000x",
                "-000000001",
                "2147483647",
                "9999999999"
            })
    void numberOf_invalidName_returnsMinusOne(String name) {
        assertThat(SegmentId.parseDirectoryName(name)).isEqualTo(-1);
    }
}
