package io.sierra.client.test.groups;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Checks the retries in the pages of one polling worker. */
final class RetryChecker {
    private final Model model;
    private long previousRetries;

    /** True if the previous page had only a repeated retry, although a first retry was due. */
    private boolean isTurnOfFirstRetry;

    RetryChecker(Model model) {
        this.model = model;
    }

    void onPage(List<TrackedEvent> page, long polledMillis) {
        List<TrackedEvent> retries =
                page.stream()
                        .filter(event -> event.rejections > 0 && model.isFaultless(event))
                        .filter(event -> !event.isHeld)
                        .toList();
        Rule.FAIR_RETRIES.check(
                retries.size() <= Math.max(1, 2 * previousRetries),
                "the retries",
                retries,
                "follow a page with",
                previousRetries);
        previousRetries =
                page.stream()
                        .filter(event ->
                                event.rejections > 0 || event.possibleFailures > 0 || event.isHeld)
                        .count();

        if (!model.setup.hasSubscribers()) {
            checkOrder(retries, polledMillis);
        }
    }

    /** One repeated retry may overtake the first retries, but not in two pages in a row. */
    private void checkOrder(List<TrackedEvent> retries, long polledMillis) {
        List<TrackedEvent> repeated =
                retries.stream()
                        .filter(event -> event.rejections > 1 && !event.wasResumed)
                        .toList();
        if (repeated.isEmpty()) {
            isTurnOfFirstRetry = false;
            return;
        }
        List<TrackedEvent> waiting =
                model.events.stream()
                        .filter(event ->
                                isFirstRetryDue(event, polledMillis) && !retries.contains(event))
                        .toList();
        Set<Integer> partitions =
                waiting.stream().map(event -> event.partitionId).collect(Collectors.toSet());
        long overtaking =
                repeated.stream().filter(event -> partitions.contains(event.partitionId)).count();
        Rule.FAIR_RETRIES.check(
                overtaking <= (isTurnOfFirstRetry ? 0 : 1),
                "the first retries",
                waiting,
                "wait behind",
                repeated);
        isTurnOfFirstRetry = overtaking > 0 && previousRetries == 1;
    }

    private boolean isFirstRetryDue(TrackedEvent event, long millis) {
        Setup setup = model.setup;
        long backoffMillis = setup.backoffMillis() * (setup.maxDeliveries() == 2 ? 600L : 1L);
        long delayMillis = event.requestedWaits > 0 ? event.requestedDelayMillis : backoffMillis;
        return event.rejections == 1
                && !event.isDone
                && !event.isHeld
                && !event.wasParkRequested
                && !event.wasResumed
                && model.isFaultless(event)
                && event.confirmedMillis + delayMillis + setup.skewMillis() < millis;
    }
}
