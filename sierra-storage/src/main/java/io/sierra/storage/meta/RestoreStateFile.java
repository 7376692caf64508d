package io.sierra.storage.meta;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.CorruptFileException;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.function.UnaryOperator;

/** The {@link RestoreState} of a data directory, which is stored in {@value #PATH}. Thread-safe. */
public final class RestoreStateFile {
    public static final String PATH = "restore.json";

    private final Device device;

    @Published private volatile RestoreState state;

    /** Reads the file, if it exists. */
    public RestoreStateFile(Device device) throws IOException {
        this.device = device;
        this.state = device.exists(PATH) ? read(device) : RestoreState.INITIAL;
    }

    private static RestoreState read(Device device) throws IOException {
        try {
            return RestoreState.decode(ChecksummedFile.read(device, PATH));
        } catch (JsonProcessingException | CorruptFileException e) {
            throw new IOException(
                    device.describe(PATH)
                            + " is corrupt: delete the file. A cluster node gets it again from the"
                            + " other nodes, but a single server loses its seal and fires its held"
                            + " deadlines",
                    e);
        }
    }

    public RestoreState state() {
        return state;
    }

    /**
     * Applies a change, which is durable before it takes effect. Returns false if the state is
     * unchanged.
     */
    public synchronized boolean update(UnaryOperator<RestoreState> change) throws IOException {
        RestoreState next = change.apply(state);
        if (next.equals(state)) {
            return false;
        }
        ChecksummedFile.write(device, PATH, next.encode());
        state = next;
        return true;
    }
}
