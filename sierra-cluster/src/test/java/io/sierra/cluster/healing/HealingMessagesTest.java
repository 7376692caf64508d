package io.sierra.cluster.healing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.healing.HealingDonors;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.LostEntries;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HealingMessagesTest {
    @Test
    void streamedReply_hasTheUsualEncoding() {
        HealingDonors.Reply reply = new HealingDonors.Reply(List.of(entry(2), entry(1)), 300);

        assertThat(HealingMessages.streamReply(7, reply).drain())
                .isEqualTo(HealingMessages.encodeReply(7, reply));
    }

    private static EncodedEntry entry(long index) {
        return EncodedEntry.ofExpiredRange(
                new LostEntries(0, index, index, 1, index, index + 1, 0, 0, List.of()));
    }
}
