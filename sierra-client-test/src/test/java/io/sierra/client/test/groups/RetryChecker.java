package io.sierra.client.test.groups;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Checks the retries in the pages of one polling worker. */
final class RetryChecker {
    private final Model model;
    private long previousRetries;

    RetryChecker(Model model) {
        this.model = model;
    }

    void onPage(List<TrackedEvent> page, long polledMillis) {
        List<TrackedEvent> retries =
                page.stream()
                        .filter(event -> event.rejections > 0 && model.isFaultless(event))
                        .toList();
        Rule.FAIR_RETRIES.check(
                retries.size() <= Math.max(1, 2 * previousRetries),
                "the retries",
                retries,
                "follow a page with",
                previousRetries);
        previousRetries =
                page.stream()
                        .filter(event -> event.rejections > 0 || event.possibleFailures > 0)
                        .count();

        Set<Integer> repeating =
                retries.stream()
                        .filter(event -> event.rejections > 1 && !event.wasResumed)
                        .map(event -> event.partitionId)
                        .collect(Collectors.toSet());
        if (!repeating.isEmpty() && !model.setup.hasSubscribers()) {
            for (TrackedEvent event : model.events) {
                if (repeating.contains(event.partitionId) && isFirstRetryDue(event, polledMillis)) {
                    Rule.FAIR_RETRIES.check(
                            page.contains(event),
                            "the first retry of",
                            event,
                            "waits behind",
                            retries);
                }
            }
        }
    }

    private boolean isFirstRetryDue(TrackedEvent event, long millis) {
        Setup setup = model.setup;
        long backoffMillis = setup.backoffMillis() * (setup.maxDeliveries() == 2 ? 600L : 1L);
        long delayMillis = event.requestedWaits > 0 ? Outcome.DELAY_MILLIS : backoffMillis;
        return event.rejections == 1
                && !event.isDone
                && !event.wasParkRequested
                && !event.wasResumed
                && model.isFaultless(event)
                && event.confirmedMillis + delayMillis + setup.skewMillis() < millis;
    }
}
