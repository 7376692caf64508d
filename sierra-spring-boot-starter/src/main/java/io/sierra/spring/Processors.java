package io.sierra.spring;

import io.sierra.client.Appended;
import io.sierra.client.EventTypes;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Positioned;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.spring.ProcessorFactory.StartedProcessor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Runs the application's {@link Projection}s and {@link Reaction}s for the lifetime of its context,
 * and gives access to them by name. An unknown name causes an {@link IllegalArgumentException}.
 */
public final class Processors implements SmartInitializingSingleton, SmartLifecycle {
    /** The lifecycle phase: start before the web server, and stop after its last response. */
    private static final int PHASE = DEFAULT_PHASE - 4096;

    private static final Log LOG = LogFactory.getLog(Processors.class);

    private final ConfigurableListableBeanFactory beans;
    private final ProcessorFactory factory;
    private final boolean isEnabled;
    private final Map<String, StartedProcessor> started = new ConcurrentSkipListMap<>();
    private Map<String, HandlerMethod> handlers = Map.of();
    private volatile boolean isRunning;

    Processors(ConfigurableListableBeanFactory beans, ProcessorFactory factory, boolean isEnabled) {
        this.beans = beans;
        this.factory = factory;
        this.isEnabled = isEnabled;
    }

    @Override
    public void afterSingletonsInstantiated() {
        handlers = HandlerMethod.findAll(beans);
        if (isEnabled
                && handlers.values().stream().anyMatch(handler -> handler.isProjection)
                && beans.containsBean("openEntityManagerInViewInterceptor")) {
            LOG.warn(
                    "spring.jpa.open-in-view is enabled, so a web request keeps its entities and"
                        + " its database connection while it calls awaitPast. The request then"
                        + " reads stale rows, and waiting requests can exhaust the connection pool,"
                        + " which blocks all projections. Set spring.jpa.open-in-view=false");
        }
    }

    @Override
    public void start() {
        // Set first, so that Spring stops the started processors if a later one fails.
        isRunning = isEnabled;
        if (isEnabled) {
            handlers.forEach((name, handler) -> started.put(name, factory.start(handler)));
        }
    }

    @Override
    public synchronized void stop() {
        started.values().forEach(processor -> processor.subscription().close());
        for (StartedProcessor processor : started.values()) {
            try {
                processor.subscription().join();
            } catch (RuntimeException e) {
                // The processor failed earlier, and the failure is already logged.
            }
        }
        isRunning = false;
    }

    /** Stops on another thread, so that Spring's shutdown timeout applies to a hanging handler. */
    @Override
    public void stop(Runnable onStopped) {
        Thread thread = new Thread(() -> SmartLifecycle.super.stop(onStopped), "sierra-stop");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public int getPhase() {
        return PHASE;
    }

    /** Returns the state of each processor, by name. */
    public Map<String, Subscription.State> states() {
        Map<String, Subscription.State> states = new TreeMap<>();
        started.forEach((name, processor) -> states.put(name, processor.subscription().state()));
        return states;
    }

    /**
     * Returns true once a processor has handled the events that were stored before its start or its
     * latest rebuild. Does not block.
     *
     * @see Subscription#hasCaughtUp
     */
    public boolean hasCaughtUp(String name) {
        return find(name).subscription().hasCaughtUp();
    }

    /** Returns true if each projection that is required for readiness has caught up. */
    boolean isReady() {
        return started.keySet().stream()
                .filter(name -> handlerOf(name).isProjection)
                .filter(name -> handlerOf(name).attributes.getBoolean("requiredForReadiness"))
                .allMatch(this::hasCaughtUp);
    }

    /**
     * Rebuilds a projection in place. One transaction calls its {@link OnRebuild} method, rewinds
     * its checkpoints and discards its parked events. All running instances then replay the events
     * in the background. If the projection has ended in this instance, it is started again.
     *
     * @throws IllegalArgumentException if the processor has no {@link OnRebuild} method
     * @throws IllegalStateException if the transaction fails
     */
    public synchronized void rebuild(String name) {
        StartedProcessor processor = find(name);
        Runnable rebuild = processor.rebuild();
        if (rebuild == null) {
            throw new IllegalArgumentException(
                    "processor \"%s\" cannot be rebuilt: it must be a @Projection whose bean has an @OnRebuild(\"%s\") method that empties its tables"
                            .formatted(name, name));
        }
        rebuild.run();
        if (isRunning && processor.subscription().state().status() == Subscription.Status.ENDED) {
            processor.subscription().close();
            started.put(name, factory.start(handlerOf(name)));
        }
    }

    private HandlerMethod handlerOf(String name) {
        return Objects.requireNonNull(handlers.get(name));
    }

    /** Returns the parked events of a processor. */
    public ParkedEvents parked(String name) {
        return find(name).parked();
    }

    /** Waits until any instance has handled the appended events; false if parked or on timeout. */
    public boolean awaitPast(String name, Appended appended, Duration timeout) {
        return find(name).subscription().awaitPast(appended, timeout);
    }

    /** Like {@link #awaitPast(String, Appended, Duration)}, for the outcome of a command. */
    public boolean awaitPast(String name, Positioned outcome, Duration timeout) {
        return find(name).subscription().awaitPast(outcome, timeout);
    }

    /** Waits until a stream's current last event is handled; false on timeout or if it is empty. */
    public boolean awaitPast(String name, String stream, Duration timeout) {
        Subscription subscription = find(name).subscription();
        return beans
                .getBean(SierraClient.class)
                .store(EventTypes.raw())
                .read(stream)
                .allowTrimmed()
                .backwards()
                .limit(1)
                .stream()
                .map(last ->
                        new Appended(
                                stream,
                                last.version(),
                                last.partition(),
                                last.sequence(),
                                List.of(last.id())))
                .anyMatch(last -> subscription.awaitPast(last, timeout));
    }

    private StartedProcessor find(String name) {
        StartedProcessor processor = started.get(name);
        if (processor == null) {
            throw new IllegalArgumentException(
                    "processor \"%s\" is not running in this application; the running processors are %s"
                            .formatted(name, started.keySet()));
        }
        return processor;
    }
}
