package io.sierra.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@IntegrationTest
final class PromotionForecastTest {
    private static final Optional<Instant> NEWEST = Optional.empty();

    @TempDir private Path staging;
    private StandbyFixture standby;

    @BeforeEach
    void backUp() throws IOException {
        standby = new StandbyFixture(staging);
        standby.appendPerson("in the base");
        standby.backUp();
        addDeltas(3);
    }

    @AfterEach
    void close() throws IOException {
        standby.close();
    }

    private void addDeltas(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            standby.append("order", "in a delta");
            standby.backUp();
        }
    }

    /** Returns the key of a delta; 1 is the newest. */
    private String deltaFromEnd(int position) {
        return standby.bucket.keys("log").reversed().get(position - 1);
    }

    private void corrupt(String key) throws IOException {
        byte[] contents = standby.bucket.read(key);
        contents[contents.length / 2] ^= 1;
        standby.bucket.delete(key);
        standby.bucket.create(key, contents);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @SystemTest
    void missingDelta_failsEveryRun_untilTheBackupHasANewBase(boolean wasVerified)
            throws IOException {
        if (wasVerified) {
            standby.prepare();
        }
        String key = deltaFromEnd(2);
        standby.bucket.delete(key);

        for (int run = 0; run < 2; run++) {
            assertThatThrownBy(standby::prepare)
                    .hasMessageContainingAll("promotion would fail", key + " is missing");
        }
        assertThat(standby.holds(StandbyFixture.secretOf("in the base"))).isTrue();

        standby.backUp();
        standby.prepare();
        assertThat(standby.promote(NEWEST)).isEqualTo(standby.store.state());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void changedDelta_isVerifiedAgain(int position) throws IOException {
        standby.prepare();
        String key = deltaFromEnd(position);
        standby.now = standby.now.plusSeconds(1);
        corrupt(key);

        assertThatThrownBy(standby::prepare).hasMessageContainingAll("promotion would fail", key);
    }

    @Test
    void corruptEntryOfTheBase_isNoObstacle() throws IOException {
        corrupt(deltaFromEnd(4));

        standby.prepare();

        assertThat(standby.promote(NEWEST)).isEqualTo(standby.store.state());
    }

    @Test
    void run_readsOnlyTheNewDeltas() throws IOException {
        standby.prepare();
        List<String> verified = List.of(deltaFromEnd(3), deltaFromEnd(2));
        addDeltas(3);
        Set<String> read = new ConcurrentSkipListSet<>();
        standby.bucket.interceptor = request -> read.add(request.replace("read ", ""));

        standby.prepare();

        assertThat(read)
                .contains(deltaFromEnd(3), deltaFromEnd(2), deltaFromEnd(1))
                .doesNotContainAnyElementsOf(verified);
    }

    @Test
    void lostManifestOfATakeover_failsTheRun() throws IOException {
        standby.takeOver(standby.restore(NEWEST));
        standby.bucket.delete(
                standby.bucket.keys("manifests").stream()
                        .filter(key -> key.endsWith(".json"))
                        .toList()
                        .getLast());

        assertThatThrownBy(standby::prepare).hasMessageContaining("manifest was lost");
    }

    @Test
    void laggingRecoveryPoint_failsTheRun_untilTheBackupCatchesUp() throws IOException {
        standby.isUnreadable = true;
        addDeltas(1);

        assertThatThrownBy(standby::prepare).hasMessageContainingAll("INCOMPLETE", "[0]");

        standby.isUnreadable = false;
        standby.backUp();
        standby.prepare();
    }

    @Test
    @SystemTest
    void smallestDiskThatARunAccepts_sufficesForThePromotion() throws IOException {
        standby.appendPerson("in a delta");
        standby.erase("in the base");
        standby.backUp();
        standby.prepare();
        long usableBytes = BulkWritePolicy.RESERVED_BYTES;
        for (; !fits(usableBytes); usableBytes += 20_000) {
            assertThat(usableBytes).isLessThan(2 * BulkWritePolicy.RESERVED_BYTES);
        }

        standby.restore(standby.disk, standby.settings, NEWEST);

        BulkWritePolicy rule = BulkWritePolicy.of(standby.disk, /* segmentSizeBytes= */ 0);
        assertThat(standby.disk.usableBytes()).isGreaterThan(rule.minFreeBytes());
    }

    private boolean fits(long usableBytes) {
        standby.disk.setUsableBytes(usableBytes);
        try {
            standby.prepare();
            return true;
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("not enough disk space");
            return false;
        }
    }

    @Test
    void targetOfAnotherStore_deletesNothing() throws IOException {
        standby.prepare();
        MemoryDevice disk = standby.disk;

        try (StandbyFixture other = StandbyFixture.ofAnotherStore(staging)) {
            other.backUp();
            assertThatThrownBy(() -> other.prepare(disk))
                    .hasMessageContaining("is the standby of another store");
            assertThatThrownBy(() -> other.restore(disk, other.settings, NEWEST))
                    .hasMessageContaining("is the standby of another store");
        }

        assertThat(standby.prepare().downloadedSegments()).isZero();
    }
}
