package io.sierra.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class HashShardedTempFileTest {
    private static final int SHARDS = 7;
    private static final int HASHES = 100;
    private static final int RECORDS = 5_000;
    private static final int RECORD_BYTES = 1_000;

    @Test
    void eachRecord_isInTheShardOfItsHash_inOrder(@TempDir Path directory) throws IOException {
        List<Integer> all = new ArrayList<>();
        try (Device device = FileDevice.open(directory);
                HashShardedTempFile file = new HashShardedTempFile(device, "shards", SHARDS)) {
            for (int number = 0; number < RECORDS; number++) {
                byte[] record = ByteBuffer.allocate(RECORD_BYTES).putInt(number).array();
                file.add(number % HASHES, record, 0, record.length);
            }
            assertThat(directory.resolve("shards")).isNotEmptyFile();
            for (int shard = 0; shard < SHARDS; shard++) {
                List<Integer> numbers = new ArrayList<>();
                file.read(
                        shard,
                        in -> {
                            for (int at = 0; at < in.limit(); at += RECORD_BYTES) {
                                numbers.add(in.getInt(at));
                            }
                        });
                int hashes =
                        (int) numbers.stream().map(number -> number % HASHES).distinct().count();
                assertThat(numbers).isNotEmpty().isSorted().hasSize(hashes * RECORDS / HASHES);
                all.addAll(numbers);
            }
        }
        assertThat(all.stream().sorted().toList())
                .isEqualTo(IntStream.range(0, RECORDS).boxed().toList());
        assertThat(directory).isEmptyDirectory();
    }
}
