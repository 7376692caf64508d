package io.sierra.client;

import io.sierra.client.internal.connection.ExceptionFactory;

/** Creates the exceptions of this package on behalf of the internal packages. */
final class DefaultExceptionFactory implements ExceptionFactory {
    @Override
    public UnavailableException unavailable(String message) {
        return new UnavailableException(message);
    }

    @Override
    public OutcomeUnknownException outcomeUnknown(String message) {
        return new OutcomeUnknownException(message);
    }

    @Override
    public RefusedException refused(String message) {
        return new RefusedException(message);
    }

    @Override
    public ConflictException conflict(String message, long currentVersion) {
        return new ConflictException(message, currentVersion);
    }

    @Override
    public IdConflictException idConflict(String message) {
        return new IdConflictException(message);
    }

    @Override
    public MissedEventsException missedEvents(String message) {
        return new MissedEventsException(message);
    }

    @Override
    public DivergedException diverged(String message) {
        return new DivergedException(message);
    }

    @Override
    public ExpiredEventsException expiredEvents(
            String stream, long firstVersion, long lastVersion) {
        return new ExpiredEventsException(stream, firstVersion, lastVersion);
    }
}
