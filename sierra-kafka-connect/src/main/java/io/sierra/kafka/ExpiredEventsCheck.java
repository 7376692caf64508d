package io.sierra.kafka;

import static java.util.stream.Collectors.joining;

import io.sierra.client.SierraClient;
import io.sierra.client.internal.projection.MissedExpiredEventDetector;
import io.sierra.protocol.consumer.FeedToken;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * Fails the connector's task if events of the selected streams expired before they could be
 * published, or logs the gap if the settings accept it. The server flags a feed page that skips
 * expired events of any stream, so the check reads the tombstones (deletion records) to see which
 * streams were affected. Not thread-safe.
 */
final class ExpiredEventsCheck {
    private static final int MAX_LISTED_STREAMS = 20;

    private final SierraClient client;
    private final SourceConfig config;
    private final WarningSink warnings;
    private final Map<Integer, Partition> partitions = new HashMap<>();
    private long checkedPages;
    private boolean hasReportedUnexplained;

    private record Partition(TombstoneReader tombstones, MissedExpiredEventDetector detector) {}

    ExpiredEventsCheck(SierraClient client, SourceConfig config, WarningSink warnings) {
        this.client = client;
        this.config = config;
        this.warnings = warnings;
    }

    /** Checks the page after {@code start}. Can be repeated after a failed request. */
    void check(FeedToken start, FeedPage page)
            throws InterruptedException, ExecutionException, TimeoutException {
        if (!page.skipsExpired()) {
            return;
        }
        checkedPages++;
        List<FeedPage.Gap> gaps = page.gapsAfter(start);
        for (FeedPage.Gap gap : gaps) {
            partitionOf(gap).detector().refresh(gap.start(), checkedPages);
        }
        Set<String> missed = missedStreams(gaps);
        if (!missed.isEmpty()) {
            reportMissed(missed);
        } else if (gaps.stream().noneMatch(this::isExplained) && !hasReportedUnexplained) {
            reportUnexplained();
            hasReportedUnexplained = true;
        }
    }

    /** Call this after a rewind, because the store may have replaced its tombstones. */
    void forgetTombstones() {
        partitions.clear();
    }

    private Partition partitionOf(FeedPage.Gap gap) {
        return partitions.computeIfAbsent(gap.partition(), id -> open(id, gap.start()));
    }

    private Partition open(int id, long start) {
        SourceFilter filter = config.filter();
        TombstoneReader tombstones = new TombstoneReader(client, id, filter);
        return new Partition(
                tombstones,
                new MissedExpiredEventDetector(
                        tombstones, filter.prefixes(), filter.hasTildeStreams(), start));
    }

    private Set<String> missedStreams(List<FeedPage.Gap> gaps) {
        Set<String> missed = new LinkedHashSet<>();
        for (FeedPage.Gap gap : gaps) {
            partitionOf(gap)
                    .detector()
                    .skipEach(gap.start(), gap.end())
                    .forEach(expiry -> missed.add(expiry.streams()));
        }
        return missed;
    }

    private boolean isExplained(FeedPage.Gap gap) {
        return gap.start() < partitionOf(gap).tombstones().expiredEnd();
    }

    private void reportMissed(Set<String> missed) {
        report(
                "Events of %s%s expired before the connector read them. If the filter selects their names, they are missing from Kafka. To prevent this, delete events only with a retention policy that keeps them longer than the connector can lag."
                        .formatted(
                                missed.stream().limit(MAX_LISTED_STREAMS).collect(joining(", ")),
                                missed.size() > MAX_LISTED_STREAMS ? " and further streams" : ""));
    }

    private void reportUnexplained() {
        report(
                "Events were removed before the connector read them, and no readable tombstone names their streams, so they may be missing from Kafka. Let the connector read the tombstones with 'ACL SETUSER %s %%R~$erased +@read', and restart the task. If the user already has these permissions, the store has lost the events."
                        .formatted(config.getString(SourceConfig.USERNAME)));
    }

    private void report(String problem) {
        if (config.getBoolean(SourceConfig.FAIL_ON_EXPIRED_EVENTS)) {
            throw new ConnectException(
                    "%s To continue without these events, set %s=false until the connector has caught up and published a new event."
                            .formatted(problem, SourceConfig.FAIL_ON_EXPIRED_EVENTS));
        }
        warnings.warn(problem);
    }
}
