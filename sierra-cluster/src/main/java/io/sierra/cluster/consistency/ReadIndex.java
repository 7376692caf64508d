package io.sierra.cluster.consistency;

/**
 * A committed end of a partition that a quorum has confirmed.
 *
 * @param requestNumber the end covers all events that were acknowledged before the request with
 *     this number was sent
 * @param end exclusive end sequence
 */
record ReadIndex(long requestNumber, long end) {
    static final ReadIndex NONE = new ReadIndex(0, 0);

    boolean covers(long ticket) {
        return requestNumber > ticket;
    }
}
