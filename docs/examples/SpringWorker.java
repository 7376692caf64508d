import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.springframework.dao.DataAccessException;
import org.springframework.data.domain.Range;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.stream.Consumer;
import org.springframework.data.redis.connection.stream.MapRecord;
import org.springframework.data.redis.connection.stream.PendingMessage;
import org.springframework.data.redis.connection.stream.ReadOffset;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.core.StreamOperations;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamMessageListenerContainerOptions;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamReadRequest;

/**
 * A standard Redis Streams worker on the stream "jobs", using Spring Data's listener container.
 *
 * <pre>java -cp 'lib/*' SpringWorker.java [port]</pre>
 */
final class SpringWorker {
    private static final String STREAM = "jobs";
    private static final String GROUP = "spring";
    private static final String CONSUMER = "worker-" + ProcessHandle.current().pid();
    private static final Duration ABANDONED_AFTER = Duration.ofSeconds(5);

    private final StreamOperations<String, String, String> streams;

    private SpringWorker(StreamOperations<String, String, String> streams) {
        this.streams = streams;
    }

    public static void main(String[] args) throws InterruptedException {
        int port = args.length > 0 ? Integer.parseInt(args[0]) : 9090;
        LettuceConnectionFactory connections = new LettuceConnectionFactory("127.0.0.1", port);
        connections.afterPropertiesSet();
        SpringWorker worker = new SpringWorker(new StringRedisTemplate(connections).opsForStream());
        worker.createGroup();

        var options = StreamMessageListenerContainerOptions.builder().batchSize(1).build();
        var container = StreamMessageListenerContainer.create(connections, options);
        container.register(
                StreamReadRequest.builder(StreamOffset.create(STREAM, ReadOffset.lastConsumed()))
                        .consumer(Consumer.from(GROUP, CONSUMER))
                        .autoAcknowledge(false)
                        .cancelOnError(error -> false) // by default, the first error stops the listener
                        .errorHandler(SpringWorker::pauseAfter)
                        .build(),
                worker::handle);
        container.start();

        while (true) { // in an application, use a @Scheduled method
            Thread.sleep(ABANDONED_AFTER.toMillis());
            try {
                worker.handleAbandoned();
            } catch (DataAccessException e) {
                pauseAfter(e);
            }
        }
    }

    private void createGroup() {
        try {
            streams.createGroup(STREAM, ReadOffset.from("0"), GROUP);
        } catch (DataAccessException e) {
            if (!e.getMostSpecificCause().getMessage().startsWith("BUSYGROUP")) {
                throw e;
            }
        }
    }

    private void handle(MapRecord<String, String, String> entry) {
        System.out.println("handling " + entry.getId() + " " + entry.getValue().get("job"));
        streams.acknowledge(GROUP, entry);
        System.out.println("acknowledged " + entry.getId());
    }

    /** Claims abandoned pending entries, because the container reads only new entries. */
    private void handleAbandoned() {
        for (PendingMessage pending : streams.pending(STREAM, GROUP, Range.unbounded(), 100)) {
            streams.claim(STREAM, GROUP, CONSUMER, ABANDONED_AFTER, pending.getId())
                    .forEach(this::handle);
        }
    }

    private static void pauseAfter(Throwable error) {
        System.err.println(error);
        LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
    }
}
