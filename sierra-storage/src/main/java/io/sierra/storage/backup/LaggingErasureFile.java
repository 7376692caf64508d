package io.sierra.storage.backup;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * The erasures after the ends of a single backup's lagging partitions, which a restore of an older
 * backup applies.
 */
final class LaggingErasureFile {
    private LaggingErasureFile() {}

    static String pathOf(String backupId) {
        return "manifests/" + backupId + ".erasures";
    }

    static void write(Device target, String backupId, DeltaRecords erasures) throws IOException {
        String path = pathOf(backupId);
        if (erasures.size() > 0) {
            AtomicFile.write(
                    target,
                    path,
                    DeltaLog.withChecksum(path, ByteBuffer.allocate(0), erasures.drain()));
        }
    }

    static void replay(Device target, String backupId, BackupSink sink, Consumer<String> problems)
            throws IOException {
        String path = pathOf(backupId);
        try {
            if (target.exists(path)) {
                DeltaRecords.replay(
                        DeltaLog.verified(
                                path, AtomicFile.read(target, path), target.describe(path)),
                        sink);
            }
        } catch (DamagedTargetException e) {
            problems.accept(String.valueOf(e.getMessage()));
        }
    }
}
