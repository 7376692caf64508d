package io.sierra.client.internal.group;

import io.sierra.client.Appended;
import java.io.IOException;

/** The part of a {@link GroupConsumerPool} that depends on the kind of group. Thread-safe. */
interface ConsumerGroup {
    /** Creates a missing group synchronously, so that it receives the caller's next append. */
    void createNow();

    GroupMember newMember(String name, GroupMember.Callbacks callbacks);

    /** Returns true if the last event of an append is known to need no further delivery. */
    boolean isPast(Appended appended) throws IOException;
}
