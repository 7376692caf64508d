package io.sierra.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.segment.SequenceSet.Range;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class SequenceSetTest {
    @Test
    void plusAndMinus_matchABitSet() {
        Random random = new Random(1);
        for (int i = 0; i < 1_000; i++) {
            BitSet one = BitSet.valueOf(new long[] {random.nextLong()});
            BitSet other = BitSet.valueOf(new long[] {random.nextLong()});
            SequenceSet sum = rangesOf(one).plus(rangesOf(other));
            SequenceSet difference = rangesOf(one).minus(rangesOf(other));

            one.andNot(other);
            assertThat(difference).isEqualTo(rangesOf(one));
            one.or(other);
            assertThat(sum).isEqualTo(rangesOf(one));
        }
    }

    private static SequenceSet rangesOf(BitSet sequences) {
        List<Range> ranges = new ArrayList<>();
        sequences.stream().forEach(sequence -> ranges.addFirst(new Range(sequence, sequence + 1)));
        return new SequenceSet(ranges);
    }
}
