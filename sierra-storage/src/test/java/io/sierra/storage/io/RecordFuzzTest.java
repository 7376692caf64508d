package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.LogEntry;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.testing.RandomTestSeeds;
import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Encodes random frames, and decodes their records before and after random changes. */
final class RecordFuzzTest {
    private static final SegmentId SEGMENT = new SegmentId(1, 2, 3);
    private static final byte[] DICTIONARY = TestEventFactory.utf8("payload ".repeat(20));

    @Test
    void record_decodesToItsFrameOrToNothing() throws IOException {
        ZstdDictionary zstd = ZstdDictionary.load(DICTIONARY);
        CompressedFrameDecoder decoder =
                new CompressedFrameDecoder(SEGMENT.checksumSeed(), 1_000, zstd::decompress);
        ByteBuffer record = CompressedLayout.allocateBuffer(CompressedLayout.MAX_RECORD_BYTES);
        try (CompressedFrameEncoder encoder = new CompressedFrameEncoder(1_000, DICTIONARY)) {
            for (long seed : RandomTestSeeds.from(0, 500).toArray()) {
                RandomGenerator random = new SplittableRandom(seed);
                long offset = random.nextLong(StoreOptions.MAX_SEGMENT_BYTES) & -8;
                byte[] frame = frame(random, offset);
                encoder.encode(wrap(frame), offset, record.clear());
                assertThat(
                                bytesOf(
                                        Objects.requireNonNull(
                                                decoder.decode(record.flip(), offset, offset))))
                        .as("seed %d", seed)
                        .isEqualTo(frame);
                assertThat(decoder.decode(record, offset + 8, offset + 8)).isNull();
                for (int i = 0; i < 40; i++) {
                    CompressedFrameDecoder.Frame decoded =
                            decoder.decode(mutate(record, random), offset, offset);
                    if (decoded != null) {
                        assertThat(bytesOf(decoded)).as("seed %d", seed).isEqualTo(frame);
                    }
                }
            }
        } finally {
            zstd.evict();
        }
    }

    /** The frames have very different lengths, so that the search must correct its guesses. */
    @Test
    void table_findsEveryFrameOfTheLargestSegment() throws IOException {
        RandomGenerator random = new SplittableRandom(1);
        NavigableMap<Long, byte[]> frames = new TreeMap<>();
        for (long offset = SegmentHeader.LENGTH_BYTES; offset < StoreOptions.MAX_SEGMENT_BYTES; ) {
            boolean isHuge = random.nextInt(3) == 0;
            byte[] frame = isHuge ? new byte[FrameLayout.HEADER_LENGTH] : frame(random, offset);
            if (isHuge) {
                wrap(frame).putInt(FrameLayout.LENGTH_OFFSET, 1 << random.nextInt(17, 29));
            }
            frames.put(offset, frame);
            offset += FrameLayout.align(wrap(frame).getInt(FrameLayout.LENGTH_OFFSET));
        }
        CompressedSegmentWriter.Contents contents =
                output -> {
                    for (Map.Entry<Long, byte[]> frame : frames.entrySet()) {
                        output.write(wrap(frame.getValue()), frame.getKey());
                    }
                };
        DeviceFile stored = new MemoryDevice().create("file");
        CompressedSegmentWriter writer = new CompressedSegmentWriter(SEGMENT.checksumSeed());
        writer.sampleContents(contents);
        assertThat(writer.write(contents, stored::write)).isEqualTo(stored.size());

        try (DeviceFile file = PackedSegmentFile.wrapIfPacked(stored)) {
            List<Long> offsets = new ArrayList<>(frames.keySet());
            Collections.shuffle(offsets, random);
            for (long offset : offsets) {
                byte[] expected = Objects.requireNonNull(frames.get(offset));
                byte[] read = new byte[expected.length];
                file.read(wrap(read), offset);
                assertThat(read).isEqualTo(expected);
            }
        }
    }

    private static byte[] bytesOf(CompressedFrameDecoder.Frame frame) {
        return frame.bytes().asSlice(0, frame.end() - frame.start()).toArray(ValueLayout.JAVA_BYTE);
    }

    private static ByteBuffer mutate(ByteBuffer record, RandomGenerator random) {
        int length =
                random.nextInt(8) == 0 ? random.nextInt(1, 2 * record.limit()) : record.limit();
        byte[] bytes = Arrays.copyOf(record.array(), length);
        for (int i = random.nextInt(1, 4); i > 0; i--) {
            int at = random.nextInt(random.nextInt(4) == 0 ? Math.min(8, length) : length);
            switch (random.nextInt(4)) {
                case 0 -> bytes[at] ^= (byte) (1 << random.nextInt(8));
                case 1 -> bytes[at] = (byte) random.nextInt();
                case 2 -> System.arraycopy(bytes, at + 1, bytes, at, length - at - 1);
                default ->
                        Arrays.fill(
                                bytes,
                                at,
                                Math.min(length, at + random.nextInt(12)),
                                (byte) -random.nextInt(2));
            }
        }
        return wrap(bytes);
    }

    private static byte[] frame(RandomGenerator random, long offset) {
        String stream = (random.nextBoolean() ? "{tag}" : "") + "s".repeat(random.nextInt(1, 251));
        PartitionKey key =
                random.nextInt(3) == 0
                        ? new PartitionKey(number(random), number(random))
                        : PartitionKeyRule.TAG.keyOf(StreamId.of(stream));
        int count = random.nextInt(1, 4);
        List<NewEvent> events = new ArrayList<>();
        EventId[] ids = new EventId[count];
        for (int i = 0; i < count; i++) {
            events.add(
                    TestEventFactory.event(
                            stream, "payload ".repeat(random.nextInt(30)) + number(random)));
            ids[i] =
                    random.nextInt(4) == 0
                            ? new EventId(number(random), number(random))
                            : EventId.generate(random.nextLong(1L << 48), key.hash(), random);
        }
        ByteBuffer frame = CompressedLayout.allocateBuffer(4_096);
        var _ =
                new FrameEncoder()
                        .encodeEvents(
                                frame,
                                new FrameStamp(SEGMENT, offset, number(random), number(random)),
                                new LogEntry(
                                        FrameKind.EVENTS,
                                        random.nextInt(1 << 16),
                                        count,
                                        number(random),
                                        number(random),
                                        number(random),
                                        random.nextInt(),
                                        number(random),
                                        number(random),
                                        key,
                                        random.nextInt()),
                                events,
                                ids,
                                LongStream.generate(() -> number(random)).limit(count).toArray(),
                                LongStream.generate(() -> number(random)).limit(count).toArray());
        return Arrays.copyOf(frame.array(), frame.position());
    }

    private static long number(RandomGenerator random) {
        return random.nextInt(20) == 0
                ? Long.MIN_VALUE - random.nextInt(2)
                : random.nextLong() >> random.nextInt(64);
    }

    private static ByteBuffer wrap(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
