import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** For bench/kafka.sh: the connector and a plain producer fill new topics in turns. */
public final class KafkaCatchUp {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration IDLE_TIME = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final HttpClient http = HttpClient.newHttpClient();
    private final Map<String, Object> producerSettings = new HashMap<>();
    private final String store;
    private final String broker;
    private final URI connectors;
    private final int events;
    private final KafkaConsumer<byte[], byte[]> consumer;

    private record Message(byte[] key, byte[] value, List<Header> headers) {}

    private KafkaCatchUp(int storePort, int brokerPort, int events, List<String> settings) {
        this.store = "127.0.0.1:" + storePort;
        this.broker = "127.0.0.1:" + brokerPort;
        this.connectors = URI.create("http://127.0.0.1:" + (brokerPort + 2) + "/connectors/");
        this.events = events;
        this.consumer =
                new KafkaConsumer<>(
                        Map.of("bootstrap.servers", broker, "isolation.level", "read_committed"),
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer());
        for (String setting : settings) {
            String[] nameAndValue = setting.split("=", 2);
            producerSettings.put(nameAndValue[0], nameAndValue[1]);
        }
    }

    /** Arguments: the store's port, the broker's port, events, rounds, and producer settings. */
    public static void main(String[] arguments) throws Exception {
        new KafkaCatchUp(
                        Integer.parseInt(arguments[0]),
                        Integer.parseInt(arguments[1]),
                        Integer.parseInt(arguments[2]),
                        List.of(arguments).subList(4, arguments.length))
                .run(Integer.parseInt(arguments[3]));
    }

    private void run(int rounds) throws Exception {
        double coldRate = connectorRate("connector-0");
        List<Message> messages = read("connector-0");
        System.gc(); // otherwise, the producer would pay for promoting the messages
        print("warm-up", coldRate, producerRate("producer-0", messages));
        for (int round = 1; round <= rounds; round++) {
            print(
                    "round " + round,
                    connectorRate("connector-" + round),
                    producerRate("producer-" + round, messages));
        }
    }

    private static void print(String round, double connector, double producer) {
        System.out.printf(
                "%s: connector %,.0f/s, producer %,.0f/s, ratio %.2f%n",
                round, connector, producer, connector / producer);
    }

    private double connectorRate(String topic) throws Exception {
        Map<String, Object> settings = new HashMap<>();
        settings.put("connector.class", "io.sierra.kafka.SierraSourceConnector");
        settings.put("sierra.addresses", store);
        settings.put("topic", topic);
        settings.put("value.converter", "org.apache.kafka.connect.converters.ByteArrayConverter");
        settings.put("exactly.once.support", "requested"); // the worker's setting decides
        producerSettings.forEach((name, value) -> settings.put("producer.override." + name, value));
        request("PUT", topic + "/config", new ObjectMapper().writeValueAsString(settings));
        Duration elapsed = timeToFill(partitionsOf(topic));
        request("DELETE", topic, "");
        return rate(elapsed);
    }

    /**
     * Returns the time from the first to the last committed record. Transaction markers also have
     * offsets, so the topic is complete only once it has stopped growing.
     */
    private Duration timeToFill(List<TopicPartition> partitions) throws InterruptedException {
        Instant start = Instant.now();
        Instant lastGrowth = start;
        long size = 0;
        while (size < events || !hasPassed(IDLE_TIME, lastGrowth)) {
            require(!hasPassed(TIMEOUT, lastGrowth), "the connector has stopped at " + size);
            Thread.sleep(POLL_INTERVAL);
            long newSize = sizeOf(partitions);
            if (newSize == 0) {
                start = Instant.now();
            } else if (newSize > size) {
                lastGrowth = Instant.now();
            }
            size = newSize;
        }
        return Duration.between(start, lastGrowth);
    }

    private double producerRate(String topic, List<Message> messages) throws InterruptedException {
        List<TopicPartition> partitions = partitionsOf(topic);
        require(sizeOf(partitions) == 0, topic + " is not empty");
        Map<String, Object> settings = new HashMap<>(producerSettings);
        settings.put("bootstrap.servers", broker);
        ByteArraySerializer bytes = new ByteArraySerializer();
        try (var producer = new KafkaProducer<>(settings, bytes, bytes)) {
            Instant start = Instant.now();
            for (Message message : messages) {
                producer.send(
                        new ProducerRecord<>(
                                topic, null, message.key(), message.value(), message.headers()));
            }
            producer.flush();
            Duration elapsed = Duration.between(start, Instant.now());
            require(sizeOf(partitions) == events, "the producer has lost records");
            return rate(elapsed);
        }
    }

    private List<Message> read(String topic) throws InterruptedException {
        List<TopicPartition> partitions = partitionsOf(topic);
        long size = sizeOf(partitions);
        consumer.assign(partitions);
        consumer.seekToBeginning(partitions);
        List<Message> messages = new ArrayList<>();
        while (partitions.stream().mapToLong(consumer::position).sum() < size) {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL_INTERVAL)) {
                List<Header> headers = List.of(record.headers().toArray());
                for (Header header : headers) {
                    // Kafka decodes headers lazily, which must not count as the producer's time.
                    header.key();
                    header.value();
                }
                messages.add(new Message(record.key(), record.value(), headers));
            }
        }
        consumer.unsubscribe();
        require(messages.size() == events, topic + " has " + messages.size() + " records");
        return messages;
    }

    /** Returns a topic's partitions. The request makes the broker create a missing topic. */
    private List<TopicPartition> partitionsOf(String topic) throws InterruptedException {
        while (consumer.partitionsFor(topic).isEmpty()) {
            Thread.sleep(POLL_INTERVAL);
        }
        return consumer.partitionsFor(topic).stream()
                .map(info -> new TopicPartition(topic, info.partition()))
                .toList();
    }

    private long sizeOf(List<TopicPartition> partitions) {
        return consumer.endOffsets(partitions).values().stream().mapToLong(Long::longValue).sum();
    }

    /** Repeats a request until the worker has started and accepts the request. */
    private void request(String method, String path, String body)
            throws IOException, InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(connectors.resolve(path))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .header("Content-Type", "application/json")
                        .build();
        Instant start = Instant.now();
        while (true) {
            String failure;
            try {
                var response = http.send(request, HttpResponse.BodyHandlers.ofString());
                if (response.statusCode() / 100 == 2) {
                    return;
                }
                failure = response.body();
            } catch (ConnectException e) {
                failure = e.toString();
            }
            require(!hasPassed(TIMEOUT, start), request + " failed: " + failure);
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private double rate(Duration elapsed) {
        return events * 1e9 / elapsed.toNanos();
    }

    private static boolean hasPassed(Duration duration, Instant since) {
        return Instant.now().isAfter(since.plus(duration));
    }

    private static void require(boolean condition, String failure) {
        if (!condition) {
            throw new IllegalStateException(failure);
        }
    }
}
