package io.sierra.storage.archive;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.ForwardingFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/** A file that runs a callback after each read. */
final class ReadNotifyingFile extends ForwardingFile {
    private final Runnable afterRead;

    ReadNotifyingFile(DeviceFile file, Runnable afterRead) {
        super(file);
        this.afterRead = afterRead;
    }

    @Override
    public int read(ByteBuffer target, long fileOffset) throws IOException {
        int length = file.read(target, fileOffset);
        afterRead.run();
        return length;
    }

    @Override
    public DeviceFile physicalFile() {
        return new ReadNotifyingFile(file.physicalFile(), afterRead);
    }
}
