package io.sierra.storage.bucket;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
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
 * {@code damage.json} of a bucket: which of its partitions have lost entries in sealed segments,
 * and where; and the place in the newest one that the disk could not read. There is no such file
 * while nothing is lost.
 *
 * <p>Such a loss is found when the index of the segment is rebuilt. The new index is complete but
 * for the lost entries, so the next start would find nothing wrong; the loss is therefore noted
 * before the index is written. May be used from any thread.
 */
public final class DamageNotes {
    private static final Logger LOG = LoggerFactory.getLogger(DamageNotes.class);
    private static final int FORMAT_VERSION = 1;

    private final Device device;
    private final String directory;
    private final String path;
    private final Map<Integer, String> damages = new TreeMap<>();
    private @Nullable Unread unread;
    private boolean saved = true;

    /** Set by {@link #read} alone, before others know the notes. */
    private boolean areLost;

    /** Loaded only where there is damage: a start would wait for it. */
    private static final class Json {
        static final ObjectMapper MAPPER =
                new ObjectMapper()
                        .enable(SerializationFeature.INDENT_OUTPUT)
                        .setDefaultPropertyInclusion(JsonInclude.Include.NON_NULL)
                        .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    }

    /**
     * Place in a segment that the disk could not read when the segment was the newest one, and that
     * no later frame proves to have been durable. A copy of the disk may have zeros there, which
     * would be the end of the log.
     *
     * @param fileOffset where the frame begins, or should
     */
    public record Unread(
            @JsonProperty("segment") int segmentNumber,
            @JsonProperty("file_offset") long fileOffset) {}

    /** Contents of the file: the damage by partition id. */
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

    private DamageNotes(Device device, int bucketId) {
        this.device = device;
        this.directory = SegmentId.bucketDirectory(bucketId);
        this.path = directory + "/damage.json";
    }

    /**
     * Reads the notes of a bucket. If they cannot be parsed, each of its partitions counts as
     * damaged, since they may have been about any; and the newest segment may have lost its end.
     *
     * @param partitionIds of the bucket
     * @throws IOException if the device fails
     */
    public static DamageNotes read(Device device, int bucketId, Collection<Integer> partitionIds)
            throws IOException {
        DamageNotes notes = new DamageNotes(device, bucketId);
        String problem = device.exists(notes.path) ? notes.load() : null;
        if (problem != null) {
            String damage = device.describe(notes.path) + " cannot be parsed: " + problem;
            LOG.error("corruption detected: {}", damage);
            partitionIds.forEach(id -> notes.damages.put(id, damage));
            notes.areLost = true;
        }
        return notes;
    }

    /** Loads the file; returns what is wrong with it, null if nothing is. */
    private @Nullable String load() throws IOException {
        try (DeviceFile file = device.openForReading(path)) {
            ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(file.size()));
            file.read(bytes, 0);
            Contents contents = Json.MAPPER.readValue(bytes.array(), Contents.class);
            if (contents == null) {
                return "the file is empty";
            }
            damages.putAll(Objects.requireNonNull(contents.partitions));
            unread = contents.unread;
            return null;
        } catch (NoSuchFileException _) {
            return null; // dropped meanwhile
        } catch (JsonProcessingException e) {
            return e.getOriginalMessage();
        } catch (IOException e) {
            // No damage yet: the error may pass, and the contents are known nowhere else.
            throw new IOException(
                    "%s cannot be read: %s. If the error persists, replace it with an empty file; the bucket then stays offline until you run 'sierradb repair --yes'"
                            .formatted(device.describe(path), e.getMessage()),
                    e);
        }
    }

    /** Damage by partition id. */
    public synchronized Map<Integer, String> damages() {
        return Map.copyOf(damages);
    }

    /**
     * Offset at or after which the disk could not read a segment when it was the newest one; -1 if
     * there is no such note, the largest value if nobody knows whether there was one.
     */
    public synchronized long unreadOffset(int segmentNumber) {
        if (areLost) {
            return Long.MAX_VALUE;
        }
        Unread noted = unread;
        return noted == null || noted.segmentNumber() != segmentNumber ? -1 : noted.fileOffset();
    }

    /** Sets the note of an unread place for the next {@link #save}; null if all could be read. */
    synchronized void setUnread(@Nullable Unread newUnread) {
        if (!Objects.equals(unread, newUnread)) {
            unread = newUnread;
            saved = false;
        }
    }

    /** Notes the damage of a partition, for the next {@link #save}; the first one stays. */
    public synchronized void add(int partitionId, String damage) {
        if (damages.putIfAbsent(partitionId, damage) == null) {
            saved = false;
        }
    }

    /** Whether the file is there and cannot be parsed. */
    public boolean areLost() {
        return areLost;
    }

    /**
     * Forgets the damage of all other partitions, at the next {@link #save}. Lost notes are
     * forgotten all or not at all, since nobody knows what they said.
     */
    public synchronized void keepOnly(Collection<Integer> partitionIds) {
        if (areLost && !partitionIds.isEmpty()) {
            return;
        }
        if (damages.keySet().retainAll(partitionIds)) {
            saved = false;
        }
    }

    /**
     * Makes changes durable, if the disk takes them: a full one must not keep a store closed.
     *
     * @return whether they are durable
     */
    boolean saveIfPossible() {
        try {
            save();
            return true;
        } catch (IOException e) {
            LOG.warn("{} cannot be written yet: {}", path, e.toString());
            return false;
        }
    }

    /** Makes changes durable. */
    public synchronized void save() throws IOException {
        if (saved) {
            return;
        }
        if (damages.isEmpty() && unread == null) {
            device.delete(path);
            device.syncDirectory(directory);
        } else {
            String json =
                    Json.MAPPER.writeValueAsString(new Contents(FORMAT_VERSION, damages, unread))
                            + "\n";
            AtomicFile.write(device, path, json.getBytes(StandardCharsets.UTF_8));
        }
        saved = true;
    }
}
