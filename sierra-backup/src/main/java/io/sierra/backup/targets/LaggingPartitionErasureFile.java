package io.sierra.backup.targets;

import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * A file beside a backup's manifest that preserves the erasures (deletions of event contents) of
 * <i>lagging</i> partitions, whose newest events the backup could not read. It holds the erasures
 * that lie beyond the copied part of the log, so that a restore of an older backup can still apply
 * them.
 */
public final class LaggingPartitionErasureFile {
    private LaggingPartitionErasureFile() {}

    public static String pathOf(String backupId) {
        return "manifests/" + backupId + ".erasures";
    }

    public static void write(Device target, String backupId, ByteBuffer records)
            throws IOException {
        if (records.hasRemaining()) {
            ObjectChecksum.write(target, pathOf(backupId), records);
        }
    }

    /** Returns the erasures as delta records, or none if the file is absent or corrupt. */
    public static ByteBuffer read(Device target, String backupId, Consumer<String> problems)
            throws IOException {
        return ObjectChecksum.readIfIntact(target, pathOf(backupId), problems);
    }
}
