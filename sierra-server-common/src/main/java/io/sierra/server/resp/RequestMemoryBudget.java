package io.sierra.server.resp;

/** The memory budget, shared by all connections, from which requests are allocated. */
public interface RequestMemoryBudget {
    RequestMemoryBudget UNLIMITED =
            new RequestMemoryBudget() {
                @Override
                public boolean tryReserve(long moreBytes, long requestBytes) {
                    return true;
                }

                @Override
                public long limitBytes() {
                    return Long.MAX_VALUE;
                }
            };

    /**
     * Reserves memory for a request. Returns false, reserving nothing, if too little is left.
     *
     * @param requestBytes the size of the whole request, as far as it is known. A large request is
     *     rejected sooner than a small one.
     */
    boolean tryReserve(long moreBytes, long requestBytes);

    long limitBytes();
}
