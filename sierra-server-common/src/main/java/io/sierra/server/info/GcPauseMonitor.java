package io.sierra.server.info;

import com.sun.management.GarbageCollectionNotificationInfo;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicLong;
import javax.management.Notification;
import javax.management.NotificationEmitter;
import javax.management.openmbean.CompositeData;

/** Tracks the longest garbage collection pause since the first use of this class. */
final class GcPauseMonitor {
    /** Collectors with this word in their name report concurrent phases, which are not pauses. */
    private static final String CONCURRENT = "Cycles";

    private final AtomicLong longestMillis = new AtomicLong();

    private GcPauseMonitor() {
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            if (!collector.getName().contains(CONCURRENT)
                    && collector instanceof NotificationEmitter emitter) {
                emitter.addNotificationListener((event, _) -> onEvent(event), null, null);
            }
        }
    }

    /** Returns the process-wide instance. The first call starts the tracking. */
    static GcPauseMonitor ofThisProcess() {
        return Holder.INSTANCE;
    }

    long longestMillis() {
        return longestMillis.get();
    }

    private void onEvent(Notification event) {
        if (event.getType()
                .equals(GarbageCollectionNotificationInfo.GARBAGE_COLLECTION_NOTIFICATION)) {
            long millis =
                    GarbageCollectionNotificationInfo.from((CompositeData) event.getUserData())
                            .getGcInfo()
                            .getDuration();
            longestMillis.accumulateAndGet(millis, Math::max);
        }
    }

    private static final class Holder {
        static final GcPauseMonitor INSTANCE = new GcPauseMonitor();
    }
}
