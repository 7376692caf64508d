package io.sierra.storage.clone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CloneFileInfoTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "../x",
                "../erased.json",
                "/erased.json",
                "erased.json\n",
                "catalogue/0/../../x.cidx",
                "segments/0000000000/../../../../meta.json",
                "segments/0000000000/data.evts.tmp",
                "healing.json"
            })
    void nameOutsideTheLayout_isRejected(String name) {
        assertThatIllegalArgumentException().isThrownBy(() -> new CloneFileInfo(name, 1, 1, false));
    }

    @Test
    void negativeLength_isRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new CloneFileInfo("erased.json", 1, -1, false));
    }

    @Test
    void onlyTheDataFile_isASegment() {
        assertThat(new CloneFileInfo("segments/0000000007/data.evts", 1, 1, false).segmentNumber())
                .isEqualTo(7);
        assertThat(new CloneFileInfo("segments/0000000007/index.eidx", 1, 1, false).isSegment())
                .isFalse();
    }
}
