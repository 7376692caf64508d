package io.sierra.backup;

import java.io.IOException;

/** A backup cannot be continued, because it may hold events that the store has lost. */
public final class LostEventsInBackupException extends IOException {
    LostEventsInBackupException() {
        super(
                "note: the store has accepted a data loss, so all events are copied again; earlier"
                        + " backups may still have the lost events");
    }
}
