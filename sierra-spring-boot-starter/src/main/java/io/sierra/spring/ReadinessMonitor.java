package io.sierra.spring;

import io.sierra.client.SierraClient;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;

/**
 * Makes the application refuse traffic while the store has diverged from one of its consumers, or a
 * required projection is catching up. Spring Boot reports readiness at the end of startup, whatever
 * was reported before, so the monitor overrides that report at once.
 */
final class ReadinessMonitor
        implements SmartInitializingSingleton,
                ApplicationListener<AvailabilityChangeEvent<ReadinessState>>,
                AutoCloseable {
    private static final long PERIOD_MILLIS = 250;

    private final ApplicationContext context;
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(task -> {
                Thread thread = new Thread(task, "sierra-readiness");
                thread.setDaemon(true);
                return thread;
            });

    private Runnable check = () -> {};

    ReadinessMonitor(ApplicationContext context) {
        this.context = context;
    }

    @Override
    public void afterSingletonsInstantiated() {
        SierraClient client = context.getBeanProvider(SierraClient.class).getIfUnique();
        ApplicationAvailability availability =
                context.getBeanProvider(ApplicationAvailability.class).getIfUnique();
        if (client != null && availability != null) {
            Processors processors = context.getBean(Processors.class);
            check =
                    () ->
                            update(
                                    client.divergence().isEmpty() && processors.isReady(),
                                    availability);
            var unused =
                    timer.scheduleWithFixedDelay(
                            check, PERIOD_MILLIS, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> event) {
        if (event.getState() == ReadinessState.ACCEPTING_TRAFFIC) {
            check.run();
        }
    }

    private void update(boolean isReady, ApplicationAvailability availability) {
        AvailabilityChangeEvent<ReadinessState> last =
                availability.getLastChangeEvent(ReadinessState.class);
        if (last == null) {
            return;
        }
        if (!isReady && last.getState() == ReadinessState.ACCEPTING_TRAFFIC) {
            AvailabilityChangeEvent.publish(context, this, ReadinessState.REFUSING_TRAFFIC);
        } else if (isReady
                && last.getState() == ReadinessState.REFUSING_TRAFFIC
                && equals(last.getSource())) {
            AvailabilityChangeEvent.publish(context, this, ReadinessState.ACCEPTING_TRAFFIC);
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
