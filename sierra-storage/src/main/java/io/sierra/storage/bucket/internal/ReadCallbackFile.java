package io.sierra.storage.bucket.internal;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.internal.ForwardingFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/** A file that runs a callback after each read. */
final class ReadCallbackFile extends ForwardingFile {
    private final Runnable afterRead;

    ReadCallbackFile(DeviceFile file, Runnable afterRead) {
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
    public DeviceFile stored() {
        return new ReadCallbackFile(file.stored(), afterRead);
    }
}
