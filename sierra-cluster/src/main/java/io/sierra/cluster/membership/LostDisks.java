package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.sierra.cluster.partition.Member;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/**
 * The disks that an operator has declared permanently lost in a recovery from quorum loss, stored
 * in {@code cluster-lost.json}. A node with such a disk must never rejoin the cluster (rule F3).
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record LostDisks(Set<Member> members) {
    public static final LostDisks NONE = new LostDisks(Set.of());

    private static final String PATH = "cluster-lost.json";

    public static LostDisks read(Device device) throws IOException {
        return device.exists(PATH) ? ClusterStateFile.read(device, PATH, LostDisks.class) : NONE;
    }

    public void write(Device device) throws IOException {
        ClusterStateFile.writeCompact(device, PATH, this);
    }

    public boolean contains(int node, long incarnation) {
        return members.contains(new Member(node, incarnation));
    }

    public LostDisks union(LostDisks others) {
        Set<Member> all = new HashSet<>(members);
        all.addAll(others.members);
        return new LostDisks(Set.copyOf(all));
    }
}
