package io.sierra.client.test.groups;

/** One delivery of an event to a worker. */
final class Delivery {
    final TrackedEvent event;
    private Outcome outcome = Outcome.UNTOUCHED;
    private boolean hasFailed;

    Delivery(TrackedEvent event) {
        this.event = event;
    }

    Outcome outcome() {
        return outcome;
    }

    void end(Outcome result) {
        outcome = result;
        event.isDone |= result == Outcome.SUCCESS;
        event.isHeld &= result == Outcome.RELEASE;
        event.wasReleased |= result == Outcome.RELEASE;
        event.wasParkRequested |= result == Outcome.PARK;
        if (result.isRejection()) {
            event.rejections++;
        }
        if (result == Outcome.FAILURE) {
            fail();
        } else if (result.isRejection()) {
            event.requestedWaits++;
            event.requestedDelayMillis = result.delayMillis();
        }
    }

    /** Allows the group to count this delivery once, even if the delivery fails in several ways. */
    void fail() {
        if (!hasFailed) {
            hasFailed = true;
            event.possibleFailures++;
        }
    }

    /** Called when the worker sends the outcome. */
    void onSent() {
        event.isAcknowledged |= outcome == Outcome.SUCCESS;
    }

    /** Called when a server has confirmed the outcome. */
    void onConfirmed() {
        if (outcome.isRejection()) {
            event.confirmedRejections++;
            event.confirmedFailures += outcome == Outcome.FAILURE ? 1 : 0;
            event.confirmedMillis = System.currentTimeMillis();
        }
    }

    @Override
    public String toString() {
        return outcome == Outcome.UNTOUCHED ? event.toString() : event + "=" + outcome;
    }
}
