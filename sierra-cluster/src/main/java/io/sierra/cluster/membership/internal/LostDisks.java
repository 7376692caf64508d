package io.sierra.cluster.membership.internal;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.cluster.partition.Member;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/** The disks that a recovery has declared lost, and that must never take part again (rule F3). */
@JsonIgnoreProperties(ignoreUnknown = true)
public record LostDisks(Set<Member> members) {
    public static final LostDisks NONE = new LostDisks(Set.of());

    private static final String PATH = "cluster-lost.json";
    private static final ObjectMapper JSON = new ObjectMapper();

    public static LostDisks read(Device device) throws IOException {
        try {
            return device.exists(PATH)
                    ? JSON.readValue(AtomicFile.read(device, PATH), LostDisks.class)
                    : NONE;
        } catch (JsonProcessingException e) {
            throw new IOException(
                    device.describe(PATH) + " is corrupt: copy the file from another node", e);
        }
    }

    public void write(Device device) throws IOException {
        AtomicFile.write(device, PATH, JSON.writeValueAsBytes(this));
    }

    public boolean contains(int node, long incarnation) {
        return members.contains(new Member(node, incarnation));
    }

    public LostDisks with(LostDisks others) {
        Set<Member> all = new HashSet<>(members);
        all.addAll(others.members);
        return new LostDisks(Set.copyOf(all));
    }
}
