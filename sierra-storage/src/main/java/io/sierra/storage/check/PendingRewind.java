package io.sierra.storage.check;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.CorruptFileException;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * A durable record that consumer checkpoints must be rewound, because partitions have lost their
 * newest events and will reuse those sequences. It is stored before any new event can reuse a
 * sequence, and kept until the server has rewound all consumers.
 *
 * @param millis when the loss was accepted; also identifies the rewind
 * @param ends the first sequence that new events may reuse, by partition id
 * @param finished the partitions whose checkpoint streams are rewound
 */
public record PendingRewind(long millis, Map<Integer, Long> ends, Set<Integer> finished) {

    private static final Pattern NAME = Pattern.compile("cut-\\d+\\.json");

    /** Stores a new rewind. */
    public static PendingRewind create(Device store, Map<Integer, Long> ends) throws IOException {
        return new PendingRewind(System.currentTimeMillis(), new TreeMap<>(ends), Set.of())
                .write(store);
    }

    public static List<PendingRewind> readAll(Device store) throws IOException {
        List<PendingRewind> rewinds = new ArrayList<>();
        for (String name : store.list("")) {
            if (NAME.matcher(name).matches()) {
                try {
                    rewinds.add(
                            new ObjectMapper()
                                    .readValue(
                                            ChecksummedFile.read(store, name),
                                            PendingRewind.class));
                } catch (JsonProcessingException | CorruptFileException e) {
                    throw new IOException(
                            store.describe(name)
                                    + " is corrupt: delete the file, and reset the consumer groups"
                                    + " and processors",
                            e);
                }
            }
        }
        return rewinds;
    }

    /** Stores the finished partitions. */
    public PendingRewind markPartitionsFinished(Set<Integer> partitionIds, Device store)
            throws IOException {
        return new PendingRewind(millis, ends, Set.copyOf(partitionIds)).write(store);
    }

    public void delete(Device store) throws IOException {
        store.delete(path());
        store.syncDirectory("");
    }

    public PendingRewind write(Device store) throws IOException {
        ChecksummedFile.write(store, path(), new ObjectMapper().writeValueAsBytes(this));
        return this;
    }

    private String path() {
        return "cut-" + millis + ".json";
    }
}
