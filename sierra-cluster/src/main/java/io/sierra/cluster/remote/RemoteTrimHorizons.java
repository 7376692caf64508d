package io.sierra.cluster.remote;

import io.sierra.storage.read.EventReader;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Remembers the horizons ({@link EventReader#trimHorizonMillis}) of the replicas that have recently
 * served scans with a start. Any replica may serve a scan, so each response carries its own
 * horizon. Thread-safe.
 */
final class RemoteTrimHorizons {
    /** Far longer than a poll keeps the result of a scan. */
    private static final long KEPT_MILLIS = TimeUnit.MINUTES.toMillis(10);

    private static final long CURRENT_MILLIS = 1_000;

    private final InstantSource clock;
    private final Map<Integer, Reports> byPartition = new ConcurrentHashMap<>();

    /** The latest horizon, when it was last reported, and when any horizon was. */
    private record Reports(long horizonMillis, long reportedMillis, long answeredMillis) {
        Reports followedBy(Reports next) {
            return next.horizonMillis >= horizonMillis
                            || Math.abs(next.reportedMillis - reportedMillis) > KEPT_MILLIS
                    ? next
                    : new Reports(horizonMillis, reportedMillis, next.answeredMillis);
        }
    }

    RemoteTrimHorizons(InstantSource clock) {
        this.clock = clock;
    }

    /** A node that reports no horizon has ignored the start, and has hidden all trimmed events. */
    void onResponse(ReadRequest request, ReadResponse response) {
        if (response instanceof ReadResponse.Found found && request.hasStart()) {
            long now = clock.millis();
            long horizon =
                    found.trimHorizonMillis() == ReadResponse.NO_HORIZON
                            ? now
                            : found.trimHorizonMillis();
            Reports report = new Reports(horizon, now, now);
            request.scannedPartitionIds()
                    .forEach(id -> byPartition.merge(id, report, Reports::followedBy));
        }
    }

    /** Returns true if a replica of the partition has just reported its horizon. */
    boolean isCurrent(int partitionId) {
        Reports reports = byPartition.get(partitionId);
        return reports != null
                && Math.abs(clock.millis() - reports.answeredMillis) <= CURRENT_MILLIS;
    }

    /** Returns the latest horizon of the partition's replicas, or 0 if none has served a scan. */
    long millisOf(int partitionId) {
        Reports reports = byPartition.get(partitionId);
        return reports == null || Math.abs(clock.millis() - reports.answeredMillis) > KEPT_MILLIS
                ? 0
                : reports.horizonMillis;
    }
}
