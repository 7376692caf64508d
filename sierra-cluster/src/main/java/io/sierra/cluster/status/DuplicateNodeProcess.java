package io.sierra.cluster.status;

/**
 * A server process that is excluded from the cluster because another process is already the member
 * with the same node index.
 *
 * @param address the cluster address of the excluded process
 * @param isForeign whether the process has the data of another cluster
 */
public record DuplicateNodeProcess(int node, String address, boolean isForeign) {
    /** Returns the cause and the remedy, for the operator. */
    public String advice() {
        return "the process at %s also has node index %d%s, and is excluded: stop that process"
                .formatted(address, node, isForeign ? ", belongs to another cluster" : "");
    }
}
