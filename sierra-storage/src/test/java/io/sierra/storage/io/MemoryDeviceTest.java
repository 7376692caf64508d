package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.HashSet;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Test;

class MemoryDeviceTest extends AbstractDeviceContractTest {
    private static final int CRASHES = 200;

    @Override
    Device newDevice() {
        return new MemoryDevice();
    }

    @Test
    void crash_keepsSyncedData() throws IOException {
        for (MemoryDevice after : allCrashesOf(MemoryDeviceTest::synced)) {
            assertThat(AsciiFileHelper.readFile(after, "a")).isEqualTo("old");
        }
    }

    @Test
    void crash_keepsOrLosesEachUnsyncedSectorIndependently() throws IOException {
        Set<String> seen = new HashSet<>();
        for (MemoryDevice after : allCrashesOf(MemoryDeviceTest::overwrittenSectors)) {
            String text = AsciiFileHelper.readFile(after, "a");
            assertThat(text).hasSize(1536);
            for (int i = 0; i < 1536; i += 512) {
                assertThat(text.substring(i, i + 512)).isIn("o".repeat(512), "n".repeat(512));
            }
            seen.add("" + text.charAt(0) + text.charAt(512) + text.charAt(1024));
        }
        assertThat(seen)
                .containsExactlyInAnyOrder("ooo", "oon", "ono", "onn", "noo", "non", "nno", "nnn");
    }

    /** The OS may have written the sector back between the two writes. */
    @Test
    void crash_sectorWrittenTwice_holdsAnyOfItsVersions() throws IOException {
        Set<String> seen = new HashSet<>();
        for (MemoryDevice after : allCrashesOf(MemoryDeviceTest::overwrittenTwice)) {
            String text = AsciiFileHelper.readFile(after, "a");
            assertThat(text).matches("(o{512}|m{512}|n{512}){2}");
            seen.add("" + text.charAt(0) + text.charAt(512));
        }
        assertThat(seen)
                .containsExactlyInAnyOrder("oo", "om", "on", "mo", "mm", "mn", "no", "nm", "nn");
    }

    @Test
    void crash_unsyncedGrowth_leavesAnyIntermediateLength() throws IOException {
        Set<Integer> lengths = new HashSet<>();
        for (MemoryDevice after : allCrashesOf(MemoryDeviceTest::grown)) {
            String text = AsciiFileHelper.readFile(after, "a");
            assertThat(text).startsWith("old").matches("old[n\0]*");
            lengths.add(text.length());
        }
        assertThat(lengths).contains(3, 2000).hasSizeGreaterThan(10).allMatch(n -> n <= 2000);
    }

    @Test
    void crash_unsyncedTruncation_isAtomic() throws IOException {
        String old = "o".repeat(2000);
        Set<String> seen = new HashSet<>();
        for (MemoryDevice after : allCrashesOf(MemoryDeviceTest::truncated)) {
            seen.add(AsciiFileHelper.readFile(after, "a"));
        }
        assertThat(seen).containsExactlyInAnyOrder(old, old.substring(0, 700));
    }

    @Test
    void crash_afterAPersistedTruncation_exposesNoTruncatedBytes() throws IOException {
        for (MemoryDevice after : allCrashesOf(MemoryDeviceTest::truncatedAndRewritten)) {
            String text = AsciiFileHelper.readFile(after, "a");
            if (text.length() == 2000 && text.substring(700).equals("o".repeat(1300))) continue;
            assertThat(text).matches("o{700}[n\0]*");
        }
    }

    /** Past the truncation point, data from before and after the truncation must never mix. */
    @Test
    void crash_writesBeforeAndAfterTruncation_areNeverMixed() throws IOException {
        Set<Character> kept = new HashSet<>();
        Set<Character> lost = new HashSet<>();
        for (MemoryDevice after : allCrashesOf(MemoryDeviceTest::writtenTruncatedAndRewritten)) {
            String text = AsciiFileHelper.readFile(after, "a");
            if (text.matches("[om]{2048}")) {
                lost.add(text.charAt(1024));
            } else {
                assertThat(text).matches("[om]{1024}[n\0]*");
                kept.add(text.charAt(0));
            }
        }
        assertThat(lost).containsExactlyInAnyOrder('o', 'm');
        assertThat(kept).containsExactlyInAnyOrder('o', 'm');
    }

    @Test
    void crash_syncedTruncationAndRewrite_areDurable() throws IOException {
        for (MemoryDevice after : allCrashesOf(MemoryDeviceTest::truncatedSyncedAndRewritten)) {
            assertThat(AsciiFileHelper.readFile(after, "a"))
                    .isEqualTo("o".repeat(700) + "n".repeat(1300));
        }
    }

    @Test
    void crash_unsyncedDirectoryEntry_mayBeLost() throws IOException {
        Set<Boolean> seen = new HashSet<>();
        for (MemoryDevice after : allCrashesOf(MemoryDeviceTest::unsyncedName)) {
            seen.add(after.exists("b"));
        }
        assertThat(seen).containsExactlyInAnyOrder(true, false);
    }

    @Test
    void crash_unsyncedRename_isAtomic() throws IOException {
        Set<String> seen = new HashSet<>();
        for (MemoryDevice after : allCrashesOf(MemoryDeviceTest::unsyncedRename)) {
            seen.add(after.list("") + AsciiFileHelper.readFile(after, "a"));
        }
        assertThat(seen).containsExactlyInAnyOrder("[a]new", "[a, tmp]old");
    }

    @Test
    void crash_renameBetweenDirectories_isDurableWhenBothAreSynced() throws IOException {
        MemoryDevice device = synced();
        device.createDirectories("d");
        device.rename("a", "d/a");
        device.syncDirectory("d");
        assertThat(device.crashLosingAllUnsynced().exists("a")).isTrue();

        device = synced();
        device.createDirectories("d");
        device.rename("a", "d/a");
        device.syncDirectory("d");
        device.syncDirectory("");
        assertThat(device.crashLosingAllUnsynced().exists("d/a")).isTrue();
    }

    @Test
    void crash_unsyncedDelete_mayBeUndone() throws IOException {
        MemoryDevice device = synced();
        device.delete("a");
        assertThat(device.crashLosingAllUnsynced().exists("a")).isTrue();

        device = synced();
        device.delete("a");
        device.syncDirectory("");
        assertThat(device.crashLosingAllUnsynced().exists("a")).isFalse();
    }

    @Test
    void crash_losingOrKeepingAllUnsynced_isDeterministic() throws IOException {
        assertThat(AsciiFileHelper.readFile(grown().crashLosingAllUnsynced(), "a"))
                .isEqualTo("old");
        assertThat(AsciiFileHelper.readFile(grown().crashKeepingAllUnsynced(), "a"))
                .isEqualTo("old" + "n".repeat(1997));
        assertThat(AsciiFileHelper.readFile(overwrittenTwice().crashLosingAllUnsynced(), "a"))
                .isEqualTo("o".repeat(1024));
        assertThat(AsciiFileHelper.readFile(overwrittenTwice().crashKeepingAllUnsynced(), "a"))
                .isEqualTo("n".repeat(1024));
        assertThat(truncated().crashLosingAllUnsynced().openForReading("a").size()).isEqualTo(2000);
        assertThat(truncated().crashKeepingAllUnsynced().openForReading("a").size()).isEqualTo(700);
    }

    @Test
    void crash_leavesNothingUnsynced() throws IOException {
        MemoryDevice first = grown().crashKeepingAllUnsynced();
        assertThat(AsciiFileHelper.readFile(first.crashLosingAllUnsynced(), "a")).hasSize(2000);
    }

    @Test
    void crash_sameSeed_givesSameDisk() throws IOException {
        String once = AsciiFileHelper.readFile(overwrittenSectors().crash(random(7)), "a");
        String again = AsciiFileHelper.readFile(overwrittenSectors().crash(random(7)), "a");
        assertThat(again).isEqualTo(once);
    }

    @Test
    void crash_failsOldDeviceAndFilesButKeepsMappingsReadable() throws IOException {
        MemoryDevice device = synced();
        DeviceFile file = device.open("a");
        try (Arena arena = Arena.ofShared()) {
            MemorySegment map = file.map(0, 3, arena);
            device.crashKeepingAllUnsynced();
            assertThatIOException().isThrownBy(() -> file.write(AsciiFileHelper.of("x"), 0));
            assertThatIOException().isThrownBy(file::sync);
            assertThatIOException().isThrownBy(() -> device.open("a"));
            assertThatIOException().isThrownBy(() -> device.syncDirectory(""));
            assertThatIOException().isThrownBy(() -> device.exists("a"));
            assertThat(AsciiFileHelper.of(map)).isEqualTo("old");
        }
    }

    @Test
    void flipBits_isVisibleAndSurvivesCrash() throws IOException {
        MemoryDevice device = synced();
        device.flipBits("a", 1, 1);
        assertThat(AsciiFileHelper.readFile(device, "a")).isEqualTo("omd");
        assertThat(AsciiFileHelper.readFile(device.crashLosingAllUnsynced(), "a")).isEqualTo("omd");
    }

    /** After a failed sync, ext4 and XFS mark the pages clean, so no later sync writes them. */
    @Test
    void failedSync_laterSyncDoesNotPersistItsData() throws IOException {
        MemoryDevice device = syncedFile("o".repeat(1024));
        FaultyDevice faulty = new FaultyDevice(device);
        DeviceFile file = faulty.open("a");
        file.write(AsciiFileHelper.of("n".repeat(1024)), 0);
        faulty.faults().failOnce(DiskFaultInjector.Operation.SYNC, 1);
        assertThatIOException().isThrownBy(file::sync);
        file.write(AsciiFileHelper.of("m".repeat(512)), 512);
        file.sync();
        assertThat(AsciiFileHelper.readFile(device, "a"))
                .isEqualTo("n".repeat(512) + "m".repeat(512));
        assertThat(AsciiFileHelper.readFile(device.crashLosingAllUnsynced(), "a"))
                .isEqualTo("o".repeat(512) + "m".repeat(512));
    }

    @Test
    void failedSync_leavesAnyVersionSinceLastSuccessfulSync() throws IOException {
        Set<Character> forgotten = new HashSet<>();
        for (MemoryDevice after :
                allCrashesOf(MemoryDeviceTest::halfWrittenAgainAfterAFailedSync)) {
            String text = AsciiFileHelper.readFile(after, "a");
            forgotten.add(text.charAt(0));
            assertThat(text.substring(512)).isEqualTo("x".repeat(512));
        }
        assertThat(forgotten).containsExactlyInAnyOrder('o', 'm', 'n');
    }

    /** A synced truncation stays in effect even if syncing one of its sectors failed. */
    @Test
    void failedSync_ofTruncatedFile_restoresNoTruncatedBytes() throws IOException {
        for (MemoryDevice after : allCrashesOf(MemoryDeviceTest::truncatedTwiceAroundFailedSync)) {
            assertThat(AsciiFileHelper.readFile(after, "a")).matches("o{700}\0*");
        }
    }

    @Test
    void setUsableBytes_onlyNewBlocksAndNewFilesNeedSpace() throws IOException {
        MemoryDevice device = syncedFile("o".repeat(5_000));
        device.setUsableBytes(4_096);
        DeviceFile file = device.open("a");
        file.write(AsciiFileHelper.of("n".repeat(8_192)), 0); // overwrites existing bytes
        assertThat(device.usableBytes()).isEqualTo(4_096);
        file.setSize(1 << 20);
        assertThat(device.usableBytes()).isEqualTo(4_096);
        assertThatIOException()
                .isThrownBy(() -> file.write(AsciiFileHelper.of("n".repeat(8_192)), 8_192))
                .withMessageContaining("No space left");
        assertThat(AsciiFileHelper.read(file, 8_192, 8_192))
                .isEqualTo("n".repeat(4_096) + "\0".repeat(4_096));
        assertThatIOException().isThrownBy(() -> device.create("b"));
        device.delete("a");
        assertThat(device.usableBytes()).isEqualTo(3 * 4_096);
        device.create("b");
    }

    @Test
    void copy_isIndependentOfOriginal() throws IOException {
        MemoryDevice device = grown();
        MemoryDevice copy = device.copy();
        device.open("a").write(AsciiFileHelper.of("x"), 0);
        assertThat(AsciiFileHelper.readFile(copy.crashLosingAllUnsynced(), "a"))
                .isEqualTo("old" + "n".repeat(1997));
    }

    private interface DiskScenario {
        MemoryDevice setUp() throws IOException;
    }

    private static Iterable<MemoryDevice> allCrashesOf(DiskScenario scenario) throws IOException {
        Set<MemoryDevice> crashed = new HashSet<>();
        crashed.add(scenario.setUp().crashLosingAllUnsynced());
        crashed.add(scenario.setUp().crashKeepingAllUnsynced());
        for (int seed = 0; seed < CRASHES; seed++)
            crashed.add(scenario.setUp().crash(random(seed)));
        return crashed;
    }

    private static RandomGenerator random(long seed) {
        return RandomGeneratorFactory.getDefault().create(seed);
    }

    /** Returns a device with one fully synced file, "a", that contains "old". */
    private static MemoryDevice synced() throws IOException {
        return syncedFile("old");
    }

    private static MemoryDevice syncedFile(String text) throws IOException {
        MemoryDevice device = new MemoryDevice();
        try (DeviceFile file = device.create("a")) {
            file.write(AsciiFileHelper.of(text), 0);
            file.sync();
        }
        device.syncDirectory("");
        return device;
    }

    private static MemoryDevice overwrittenSectors() throws IOException {
        MemoryDevice device = syncedFile("o".repeat(1536));
        device.open("a").write(AsciiFileHelper.of("n".repeat(1536)), 0);
        return device;
    }

    private static MemoryDevice overwrittenTwice() throws IOException {
        MemoryDevice device = syncedFile("o".repeat(1024));
        try (DeviceFile file = device.open("a")) {
            file.write(AsciiFileHelper.of("m".repeat(1024)), 0);
            file.write(AsciiFileHelper.of("n".repeat(1024)), 0);
        }
        return device;
    }

    private static MemoryDevice halfWrittenAgainAfterAFailedSync() throws IOException {
        MemoryDevice device = overwrittenTwice();
        failSync(device);
        try (DeviceFile file = device.open("a")) {
            file.write(AsciiFileHelper.of("x".repeat(512)), 512);
            file.sync();
        }
        return device;
    }

    @Test
    void failedSync_isReportedToEveryOpenHandle() throws IOException {
        MemoryDevice device = synced();
        try (DeviceFile other = device.open("a")) {
            failSync(device);
            assertThatIOException().isThrownBy(other::sync).withMessageContaining("another handle");
            other.sync();
            device.open("a").sync();
        }
    }

    private static void failSync(MemoryDevice device) throws IOException {
        FaultyDevice faulty = new FaultyDevice(device);
        faulty.faults().failOnce(DiskFaultInjector.Operation.SYNC, 1);
        assertThatIOException().isThrownBy(() -> faulty.open("a").sync());
    }

    private static MemoryDevice grown() throws IOException {
        MemoryDevice device = synced();
        device.open("a").write(AsciiFileHelper.of("n".repeat(1997)), 3);
        return device;
    }

    private static MemoryDevice truncated() throws IOException {
        MemoryDevice device = syncedFile("o".repeat(2000));
        device.open("a").setSize(700);
        return device;
    }

    private static MemoryDevice truncatedAndRewritten() throws IOException {
        MemoryDevice device = truncated();
        device.open("a").write(AsciiFileHelper.of("n".repeat(1300)), 700);
        return device;
    }

    private static MemoryDevice writtenTruncatedAndRewritten() throws IOException {
        MemoryDevice device = syncedFile("o".repeat(2048));
        try (DeviceFile file = device.open("a")) {
            file.write(AsciiFileHelper.of("m".repeat(2048)), 0);
            file.setSize(1024);
            file.write(AsciiFileHelper.of("n".repeat(1024)), 1024);
        }
        return device;
    }

    private static MemoryDevice truncatedTwiceAroundFailedSync() throws IOException {
        MemoryDevice device = truncated();
        failSync(device);
        try (DeviceFile file = device.open("a")) {
            file.sync();
            file.setSize(2000);
            file.sync();
            file.setSize(700);
        }
        return device;
    }

    private static MemoryDevice truncatedSyncedAndRewritten() throws IOException {
        MemoryDevice device = truncated();
        try (DeviceFile file = device.open("a")) {
            file.sync();
            file.write(AsciiFileHelper.of("n".repeat(1300)), 700);
            file.sync();
        }
        return device;
    }

    private static MemoryDevice unsyncedName() throws IOException {
        MemoryDevice device = synced();
        try (DeviceFile file = device.create("b")) {
            file.sync();
        }
        return device;
    }

    private static MemoryDevice unsyncedRename() throws IOException {
        MemoryDevice device = synced();
        try (DeviceFile file = device.create("tmp")) {
            file.write(AsciiFileHelper.of("new"), 0);
            file.sync();
        }
        device.syncDirectory("");
        device.rename("tmp", "a");
        return device;
    }
}
