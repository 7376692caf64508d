package io.sierra.storage.io;

import com.github.luben.zstd.Zstd;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * Trains the zstd dictionary for compressing a segment, on a random sample of the segment's frames
 * (stored transactions). The same frames give the same dictionary. A dictionary contains fragments
 * of its samples, so it must never outlive their file.
 */
public final class ZstdDictionaryTrainer {
    public static final int MAX_DICTIONARY_BYTES = 32 << 10;

    private static final int MIN_DICTIONARY_BYTES = 1 << 10;
    private static final int MIN_SAMPLED_BYTES = 8 << 10;
    private static final int MIN_SAMPLES = 32;
    private static final int MAX_SAMPLE_BYTES = 4 << 10;

    /** When the samples exceed either limit, half of them are dropped. */
    private static final int MAX_SAMPLES = 8_192;

    private static final int MAX_SAMPLED_BYTES = 1 << 20;

    /** A file stores its dictionary twice, so a small segment gets a small dictionary. */
    private static final int TEXT_BYTES_PER_DICTIONARY_BYTE = 48;

    private final RandomGenerator random = new SplittableRandom(0);
    private final ByteBuffer text =
            CompressedLayout.allocateBuffer(CompressedLayout.MAX_FRAME_BYTES);
    private final List<byte[]> samples = new ArrayList<>();
    private int sampledBytes;
    private long framesPerSample = 1;

    /** Offers a frame with events, in the form that {@link CompressedFrameEncoder} takes. */
    public void offer(ByteBuffer frame) {
        if (random.nextLong(framesPerSample) != 0) {
            return;
        }
        int length = Math.min(CompressedFrameEncoder.textOf(frame, text).limit(), MAX_SAMPLE_BYTES);
        samples.add(Arrays.copyOf(text.array(), length));
        sampledBytes += length;
        if (sampledBytes > MAX_SAMPLED_BYTES || samples.size() > MAX_SAMPLES) {
            samples.removeIf(_ -> random.nextBoolean());
            sampledBytes = samples.stream().mapToInt(sample -> sample.length).sum();
            framesPerSample *= 2;
        }
    }

    /** Returns the dictionary, which is empty if there are too few samples or training fails. */
    public byte[] train() {
        if (samples.size() < MIN_SAMPLES || sampledBytes < MIN_SAMPLED_BYTES) {
            return new byte[0];
        }
        int capacity =
                Math.clamp(
                        sampledBytes * framesPerSample / TEXT_BYTES_PER_DICTIONARY_BYTE,
                        MIN_DICTIONARY_BYTES,
                        MAX_DICTIONARY_BYTES);
        // Native buffers, because a long call with heap arrays would block garbage collection.
        try (Arena arena = Arena.ofConfined()) {
            ByteBuffer all = arena.allocate(sampledBytes).asByteBuffer();
            samples.forEach(all::put);
            ByteBuffer trained = arena.allocate(capacity).asByteBuffer();
            int[] lengths = samples.stream().mapToInt(sample -> sample.length).toArray();
            long length =
                    Zstd.trainFromBufferDirect(
                            all.flip(),
                            lengths,
                            trained,
                            /* legacy= */ false,
                            ZstdBlockCompressor.LEVEL);
            byte[] dictionary = new byte[Zstd.isError(length) ? 0 : (int) length];
            trained.get(0, dictionary);
            return dictionary;
        }
    }
}
