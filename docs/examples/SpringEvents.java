import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.CommandOutput;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import redis.clients.jedis.util.KeyValue;

/**
 * Appends events and reads them through Spring Data Redis, over Lettuce, which is Spring Boot's default, or over Jedis.
 *
 * <pre>java -cp 'lib/*' SpringEvents.java lettuce|jedis [port]</pre>
 */
final class SpringEvents {
    /** In Spring Boot, inject the auto-configured factory. */
    private final RedisConnectionFactory connections;

    private SpringEvents(RedisConnectionFactory connections) {
        this.connections = connections;
    }

    public static void main(String[] arguments) {
        int port = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 9090;
        RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", port);
        if (arguments[0].equals("jedis")) {
            // An append waits for a sync, which on a busy disk can exceed Jedis's default timeout of 2 s.
            JedisClientConfiguration client =
                    JedisClientConfiguration.builder().readTimeout(Duration.ofSeconds(30)).build();
            JedisConnectionFactory jedis = new JedisConnectionFactory(server, client);
            jedis.start();
            new SpringEvents(jedis).run();
            jedis.destroy();
        } else {
            LettuceConnectionFactory lettuce = new LettuceConnectionFactory(server);
            lettuce.start();
            new SpringEvents(lettuce).run();
            lettuce.destroy();
        }
    }

    private void run() {
        String stream = "order-" + UUID.randomUUID();
        System.out.println("version " + execute("ESVER", stream));
        execute("EAPPEND", stream, "OrderPlaced", "PAYLOAD", "{\"total\": 12}", "EXPECTED_VERSION", "empty");
        execute("EAPPEND", stream, "OrderShipped", "EVENT_ID", UUID.randomUUID(), "EXPECTED_VERSION", 0);
        System.out.println("version " + execute("ESVER", stream));
        Map<String, Object> page = fields(execute("ESCAN", stream, "-", "+"));
        for (Object element : (List<?>) page.get("events")) {
            Map<String, Object> event = fields(element);
            System.out.println(text(event.get("event_name")) + " " + text(event.get("payload")));
        }
        try {
            execute("EAPPEND", stream, "OrderPlaced", "EXPECTED_VERSION", "empty");
        } catch (DataAccessException e) {
            System.out.println(e.getMostSpecificCause().getMessage());
        }
    }

    /**
     * Sends any command. The reply is a number, text as bytes, null, or a list of these.
     *
     * <p>Lettuce needs an output type. By default Spring expects a string reply, and fails with "Unknown redis
     * exception" even though the server has executed the command.
     */
    private Object execute(String command, Object... arguments) {
        byte[][] words = new byte[arguments.length][];
        for (int i = 0; i < words.length; i++) {
            Object argument = arguments[i];
            words[i] = argument instanceof byte[] bytes ? bytes : argument.toString().getBytes(StandardCharsets.UTF_8);
        }
        try (RedisConnection connection = connections.getConnection()) {
            return connection instanceof LettuceConnection lettuce
                    ? lettuce.execute(command, new AnyOutput(), words)
                    : connection.execute(command, words);
        }
    }

    /** Converts a reply to a map. Fields arrive as alternating keys and values, or as pairs in newer Jedis. */
    private static Map<String, Object> fields(Object reply) {
        Map<String, Object> fields = new HashMap<>();
        Iterator<?> elements = ((List<?>) reply).iterator();
        while (elements.hasNext()) {
            Object element = elements.next();
            if (element instanceof KeyValue<?, ?> pair) {
                fields.put(text(pair.getKey()), pair.getValue());
            } else {
                fields.put(text(element), elements.next());
            }
        }
        return fields;
    }

    private static String text(Object bytes) {
        return new String((byte[]) bytes, StandardCharsets.UTF_8);
    }

    /** A Lettuce output that accepts any reply. A map becomes a list of its keys and values. */
    private static final class AnyOutput extends CommandOutput<byte[], byte[], Object> {
        private record Unfinished(int length, List<Object> elements) {}

        private final Deque<Unfinished> lists = new ArrayDeque<>();

        AnyOutput() {
            super(ByteArrayCodec.INSTANCE, null);
        }

        @Override
        public void set(ByteBuffer text) {
            add(text == null ? null : codec.decodeValue(text));
        }

        @Override
        public void set(long number) {
            add(number);
        }

        @Override
        public void set(boolean value) {
            add(value ? 1L : 0L);
        }

        @Override
        public void multi(int length) {
            if (length > 0) {
                lists.push(new Unfinished(length, new ArrayList<>()));
            } else {
                add(length == 0 ? List.of() : null);
            }
        }

        private void add(Object value) {
            Object finished = value;
            while (!lists.isEmpty()) {
                Unfinished list = lists.peek();
                list.elements().add(finished);
                if (list.elements().size() < list.length()) {
                    return;
                }
                finished = lists.pop().elements();
            }
            output = finished;
        }
    }
}
