package io.sierra.server.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class NonBlockingLogBufferTest {
    @Test
    void stalledReader_costsTheOldestEntries_whichAreCounted() {
        CompletableFuture<Boolean> blocked = new CompletableFuture<>();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        ByteArrayOutputStream target =
                new ByteArrayOutputStream() {
                    @Override
                    public void write(byte[] entry) {
                        blocked.complete(true);
                        var _ = resumed.join();
                        writeBytes(entry);
                    }
                };
        AtomicLong dropped = new AtomicLong();
        NonBlockingLogBuffer buffer =
                new NonBlockingLogBuffer(target, /* capacityBytes= */ 4, dropped::addAndGet);
        buffer.write('0');
        var _ = blocked.join();

        "123456789".chars().forEach(buffer::write);
        buffer.awaitWritten(Duration.ZERO);
        resumed.complete(true);
        buffer.awaitWritten(Duration.ofMinutes(1));

        assertThat(target.toString(UTF_8)).isEqualTo("0789");
        assertThat(dropped).hasValue(6);
    }
}
