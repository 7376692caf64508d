package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.AbstractTransaction;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.Response;
import redis.clients.jedis.commands.ProtocolCommand;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.util.KeyValue;
import redis.clients.jedis.util.SafeEncoder;

/** Tests the commands through Jedis, with its default protocol, RESP2 and RESP3. */
@SuppressWarnings("deprecation") // sendCommand works in every Jedis version
@IntegrationTest
class JedisTest {
    private static final String ID = "550e8400-e29b-41d4-a716-446655440000";
    private static final int PIPELINE = 1000;

    private enum Protocol {
        DEFAULT,
        RESP2,
        RESP3
    }

    private enum SierraCommand implements ProtocolCommand {
        EAPPEND,
        EGET,
        EREAD,
        ESCAN,
        ESVER;

        @Override
        public byte[] getRaw() {
            return SafeEncoder.encode(name());
        }
    }

    @ParameterizedTest
    @EnumSource
    void appendsReadsAndPipelines(Protocol protocol) throws Exception {
        try (RealServer server = new RealServer();
                RedisClient client = connect(server, protocol)) {
            byte[] payload = {0, (byte) 0xff, '\r', '\n', '$', (byte) 0x80};
            Object appended =
                    client.sendCommand(
                            SierraCommand.EAPPEND,
                            arguments(payload, "s", "E", "EVENT_ID", ID, "PAYLOAD"));
            assertThat(appended).isInstanceOf(List.class);
            assertThat(contains(client.sendCommand(SierraCommand.EGET, ID), payload)).isTrue();
            assertThat(contains(client.sendCommand(SierraCommand.ESCAN, "s", "-", "+"), payload))
                    .isTrue();
            Object polled =
                    client.sendCommand(SierraCommand.EREAD, "BLOCK", "0", "STREAMS", "s", "0");
            assertThat(contains(polled, payload)).isTrue();
            assertThat(client.sendCommand(SierraCommand.EREAD, "BLOCK", "20", "STREAMS", "s", "1"))
                    .isNull();
            try (Pipeline pipeline = client.pipelined()) {
                for (int i = 0; i < PIPELINE; i++) {
                    pipeline.sendCommand(
                            SierraCommand.EAPPEND, "s" + i % 10, "E", Integer.toString(i));
                }
                assertThat(pipeline.syncAndReturnAll()).hasSize(PIPELINE);
            }
            assertThat(client.sendCommand(SierraCommand.ESVER, "s1")).isEqualTo(PIPELINE / 10 - 1L);
        }
    }

    @ParameterizedTest
    @EnumSource
    void runsTransactions(Protocol protocol) throws Exception {
        try (RealServer server = new RealServer();
                RedisClient client = connect(server, protocol)) {
            try (AbstractTransaction transaction = client.multi()) {
                transaction.sendCommand(
                        new CommandArguments(SierraCommand.EAPPEND).add("s").add("E"));
                Response<Object> version =
                        transaction.sendCommand(new CommandArguments(SierraCommand.ESVER).add("s"));
                transaction.sendCommand(
                        new CommandArguments(SierraCommand.EAPPEND).add("s").add("E"));
                assertThat(transaction.exec()).hasSize(3);
                assertThat(version.get()).isNull();
            }
            try (AbstractTransaction transaction = client.multi()) {
                transaction.sendCommand(
                        new CommandArguments(SierraCommand.EAPPEND).add("s").add("E"));
                transaction.sendCommand(
                        new CommandArguments(SierraCommand.EAPPEND).add("t").add("E"));
                assertThatThrownBy(transaction::exec)
                        .isInstanceOf(JedisDataException.class)
                        .hasMessageContaining("the same PARTITION_KEY");
            }
            assertThat(client.sendCommand(SierraCommand.ESVER, "s")).isEqualTo(1L);
        }
    }

    @ParameterizedTest
    @EnumSource
    @Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
    void subscriptionReceivesHistoryThenLiveEvents(Protocol protocol) throws Exception {
        try (RealServer server = new RealServer();
                RedisClient client = connect(server, protocol);
                RedisClient writer = connect(server, protocol)) {
            writer.sendCommand(SierraCommand.EAPPEND, "s", "E", "first");
            RecordingListener received = new RecordingListener();
            Thread listening =
                    Thread.ofVirtual()
                            .start(() -> client.subscribe(received, "sierra:stream:s?from=0"));

            received.receivedMessages.expect("subscribed sierra:stream:s?from=0 1");
            received.receivedMessages.expect("sierra:stream:s?from=0 {", "\"payload\":\"first\"");
            writer.sendCommand(SierraCommand.EAPPEND, "s", "E", "second");
            received.receivedMessages.expect("sierra:stream:s?from=0 {", "\"payload\":\"second\"");
            received.psubscribe("sierra:stream:t*");
            received.receivedMessages.expect("psubscribed sierra:stream:t* 2");
            writer.sendCommand(SierraCommand.EAPPEND, "t1", "E", "third");
            received.receivedMessages.expect(
                    "sierra:stream:t* sierra:stream:t1 {", "\"payload\":\"third\"");
            received.unsubscribe();
            received.punsubscribe();
            listening.join();
        }
    }

    private static final class RecordingListener extends JedisPubSub {
        final ReceivedMessageQueue receivedMessages = new ReceivedMessageQueue();

        @Override
        public void onSubscribe(String channel, int count) {
            receivedMessages.add("subscribed " + channel + ' ' + count);
        }

        @Override
        public void onPSubscribe(String pattern, int count) {
            receivedMessages.add("psubscribed " + pattern + ' ' + count);
        }

        @Override
        public void onMessage(String channel, String message) {
            receivedMessages.add(channel + ' ' + message);
        }

        @Override
        public void onPMessage(String pattern, String channel, String message) {
            receivedMessages.add(pattern + ' ' + channel + ' ' + message);
        }
    }

    private static RedisClient connect(RealServer server, Protocol protocol) {
        HostAndPort address = new HostAndPort("127.0.0.1", server.address().getPort());
        var config = DefaultJedisClientConfig.builder().timeoutMillis(RespClient.TIMEOUT_MILLIS);
        if (protocol != Protocol.DEFAULT) {
            config.protocol(RedisProtocol.valueOf(protocol.name()));
        }
        return RedisClient.builder().hostAndPort(address).clientConfig(config.build()).build();
    }

    private static byte[][] arguments(byte[] last, String... words) {
        byte[][] arguments = new byte[words.length + 1][];
        for (int i = 0; i < words.length; i++) {
            arguments[i] = SafeEncoder.encode(words[i]);
        }
        arguments[words.length] = last;
        return arguments;
    }

    /** Returns true if the reply contains the bytes, at any depth. */
    private static boolean contains(Object reply, byte[] bytes) {
        return switch (reply) {
            case byte[] bulk -> Arrays.equals(bulk, bytes);
            case Iterable<?> elements -> {
                boolean found = false;
                for (Object element : elements) {
                    found |= element != null && contains(element, bytes);
                }
                yield found;
            }
            case KeyValue<?, ?> entry ->
                    entry.getValue() != null && contains(entry.getValue(), bytes);
            default -> false;
        };
    }
}
