package io.sierra.server.resp;

/** The memory budget, shared by all connections, from which requests are allocated. */
public interface RequestMemory {
    RequestMemory UNLIMITED =
            new RequestMemory() {
                @Override
                public boolean tryTake(long lengthBytes) {
                    return true;
                }

                @Override
                public long limitBytes() {
                    return Long.MAX_VALUE;
                }
            };

    /** Reserves memory for a request. Returns false, reserving nothing, if too little is left. */
    boolean tryTake(long lengthBytes);

    long limitBytes();
}
