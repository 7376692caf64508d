package io.sierra.client.internal.connection;

import io.sierra.client.ConflictException;
import io.sierra.client.DivergedException;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.IdConflictException;
import io.sierra.client.MissedEventsException;
import io.sierra.client.OutcomeUnknownException;
import io.sierra.client.RefusedException;
import io.sierra.client.UnavailableException;

/** Creates the exceptions of the public API, whose constructors are package-private. */
public interface ExceptionFactory {
    UnavailableException unavailable(String message);

    OutcomeUnknownException outcomeUnknown(String message);

    RefusedException refused(String message);

    ConflictException conflict(String message, long currentVersion);

    IdConflictException idConflict(String message);

    MissedEventsException missedEvents(String message);

    DivergedException diverged(String message);

    ExpiredEventsException expiredEvents(String stream, long firstVersion, long lastVersion);
}
