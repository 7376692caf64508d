package io.sierra.storage.bucket;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.CorruptFileException;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bucket's persistent record of corruption, {@code damage.json}, which keeps the affected
 * partitions offline across restarts. It lists the partitions that have lost entries in sealed
 * segments, and an unreadable offset in the newest segment. The file exists only while there is
 * corruption. Thread-safe.
 *
 * <p>A loss is found when a segment's index is rebuilt. The new index looks valid to the next
 * startup, so the loss must be recorded before the index is written.
 */
public final class CorruptionRecord {
    private static final Logger LOG = LoggerFactory.getLogger(CorruptionRecord.class);
    private static final int FORMAT_VERSION = 1;

    private final Device device;
    private final String directory;
    private final String path;
    private final Map<Integer, String> corruptions = new TreeMap<>();
    private @Nullable Unread unread;
    private boolean saved = true;

    /** True if the file cannot be parsed. Set only by {@link #read}, before publication. */
    private boolean areLost;

    /** Holder that loads Jackson only if there is corruption, to keep startup fast. */
    private static final class Json {
        static final ObjectMapper MAPPER =
                new ObjectMapper()
                        .enable(SerializationFeature.INDENT_OUTPUT)
                        .setDefaultPropertyInclusion(JsonInclude.Include.NON_NULL)
                        .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    }

    /**
     * An unreadable offset in the segment that was newest at the time. It is recorded because a
     * copy of the disk may have zeros there, which recovery would mistake for the end of the log.
     */
    public record Unread(
            @JsonProperty("segment") int segmentNumber,
            @JsonProperty("file_offset") long fileOffset) {}

    private record Contents(
            @JsonProperty("format_version") int formatVersion,
            @JsonProperty("partitions") @Nullable Map<Integer, String> partitions,
            @JsonProperty("unread") @Nullable Unread unread) {
        Contents {
            if (formatVersion != FORMAT_VERSION) {
                throw new IllegalArgumentException("unsupported format version " + formatVersion);
            }
            if (partitions == null) {
                throw new IllegalArgumentException("the list of partitions is missing");
            }
            partitions = Map.copyOf(partitions);
        }
    }

    private CorruptionRecord(Device device, int bucketId) {
        this.device = device;
        this.directory = SegmentId.bucketDirectory(bucketId);
        this.path = directory + "/damage.json";
    }

    /**
     * Reads a bucket's corruption record. If the file cannot be parsed, all the given partitions
     * are treated as corrupt, and the newest segment may have lost its end.
     *
     * @throws IOException if the device fails
     */
    public static CorruptionRecord read(
            Device device, int bucketId, Collection<Integer> partitionIds) throws IOException {
        CorruptionRecord corruptionRecord = new CorruptionRecord(device, bucketId);
        String problem = device.exists(corruptionRecord.path) ? corruptionRecord.load() : null;
        if (problem != null) {
            String corruption =
                    device.describe(corruptionRecord.path) + " cannot be parsed: " + problem;
            LOG.error("corruption detected: {}", corruption);
            partitionIds.forEach(id -> corruptionRecord.corruptions.put(id, corruption));
            corruptionRecord.areLost = true;
        }
        return corruptionRecord;
    }

    /** Loads the file, and returns the parse error or null. */
    private @Nullable String load() throws IOException {
        try {
            Contents contents =
                    Json.MAPPER.readValue(ChecksummedFile.read(device, path), Contents.class);
            if (contents == null) {
                return "the file is empty";
            }
            corruptions.putAll(Objects.requireNonNull(contents.partitions));
            unread = contents.unread;
            return null;
        } catch (NoSuchFileException _) {
            return null; // deleted concurrently
        } catch (JsonProcessingException e) {
            return e.getOriginalMessage();
        } catch (CorruptFileException e) {
            return e.getMessage();
        } catch (IOException e) {
            // Not treated as corruption: the error may be transient, and there is no other copy.
            throw new IOException(
                    "%s cannot be read: %s. If the error persists, replace it with an empty file; the bucket then stays offline until you run 'sierradb repair --yes'"
                            .formatted(device.describe(path), e.getMessage()),
                    e);
        }
    }

    /** Returns a description of the corruption for each affected partition id. */
    public synchronized Map<Integer, String> corruptionByPartition() {
        return Map.copyOf(corruptions);
    }

    /**
     * Returns the offset from which a segment was unreadable while it was the newest: -1 if none is
     * recorded, or {@link Long#MAX_VALUE} if the record cannot be parsed.
     */
    public synchronized long firstUnreadableOffset(int segmentNumber) {
        if (areLost) {
            return Long.MAX_VALUE;
        }
        Unread noted = unread;
        return noted == null || noted.segmentNumber() != segmentNumber ? -1 : noted.fileOffset();
    }

    /** Sets the unreadable offset for the next {@link #save}; null if everything was readable. */
    synchronized void setUnread(@Nullable Unread newUnread) {
        if (!Objects.equals(unread, newUnread)) {
            unread = newUnread;
            saved = false;
        }
    }

    /** Records a partition's corruption for the next {@link #save}. The first report is kept. */
    public synchronized void add(int partitionId, String corruption) {
        if (corruptions.putIfAbsent(partitionId, corruption) == null) {
            saved = false;
        }
    }

    /** Returns true if the file exists but cannot be parsed. */
    public boolean isUnparsable() {
        return areLost;
    }

    /**
     * Removes the records of all partitions except the given ones, at the next {@link #save}. An
     * unparsable file is cleared either completely or not at all, because its contents are unknown.
     */
    public synchronized void retainOnly(Collection<Integer> partitionIds) {
        if (areLost && !partitionIds.isEmpty()) {
            return;
        }
        if (corruptions.keySet().retainAll(partitionIds)) {
            saved = false;
        }
    }

    /** Like {@link #save}, but returns false on failure: a full disk must not prevent startup. */
    boolean saveIfPossible() {
        try {
            save();
            return true;
        } catch (IOException e) {
            LOG.warn("{} cannot be written yet: {}", path, e.toString());
            return false;
        }
    }

    /** Durably writes any pending changes, or deletes the file if no record remains. */
    public synchronized void save() throws IOException {
        if (saved) {
            return;
        }
        if (corruptions.isEmpty() && unread == null) {
            device.delete(path);
            device.syncDirectory(directory);
        } else {
            String json =
                    Json.MAPPER.writeValueAsString(
                                    new Contents(FORMAT_VERSION, corruptions, unread))
                            + "\n";
            ChecksummedFile.write(device, path, json.getBytes(StandardCharsets.UTF_8));
        }
        saved = true;
    }
}
