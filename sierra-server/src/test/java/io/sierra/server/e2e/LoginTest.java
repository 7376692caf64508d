package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.ArrayOutput;
import io.lettuce.core.output.IntegerOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.ProtocolKeyword;
import io.lettuce.core.protocol.ProtocolVersion;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.commands.ProtocolCommand;
import redis.clients.jedis.exceptions.JedisAccessControlException;

@SuppressWarnings("deprecation") // sendCommand works in every Jedis version
@IntegrationTest
class LoginTest {
    /** The SHA-256 hash of the password. */
    private static final String WONDERLAND =
            "a71a7c7011f53a1bab3642ec2ce12593f05230ace8de1e3e7645f69efac1443d";

    private static RealServer server;

    private enum SierraCommand implements ProtocolCommand, ProtocolKeyword {
        EAPPEND,
        ESVER;

        @Override
        public byte[] getRaw() {
            return getBytes();
        }

        @Override
        public byte[] getBytes() {
            return name().getBytes(StandardCharsets.US_ASCII);
        }
    }

    @BeforeAll
    static void start() throws Exception {
        server =
                new RealServer(
                        s -> s.access = new AccessControlOptions("secret", null, null, true));
        try (RespClient admin = server.connect()) {
            admin.call("AUTH", "secret");
            String made =
                    admin.call(
                            "ACL",
                            "SETUSER",
                            "alice",
                            "on",
                            "#" + WONDERLAND,
                            "~order-*",
                            "+@connection",
                            "+@read",
                            "+@write");
            assertThat(made).isEqualTo("+OK\r\n");
        }
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
    }

    private static RedisClient jedis(RedisProtocol protocol, String password) {
        return RedisClient.builder()
                .hostAndPort(new HostAndPort("127.0.0.1", server.address().getPort()))
                .clientConfig(
                        DefaultJedisClientConfig.builder()
                                .timeoutMillis(RespClient.TIMEOUT_MILLIS)
                                .protocol(protocol)
                                .user("alice")
                                .password(password)
                                .build())
                .build();
    }

    @ParameterizedTest
    @EnumSource
    void jedis_logsIn(RedisProtocol protocol) {
        String stream = "order-j" + protocol;
        try (RedisClient client = jedis(protocol, "wonderland")) {
            client.sendCommand(SierraCommand.EAPPEND, stream, "E");
            assertThat(client.sendCommand(SierraCommand.ESVER, stream)).isEqualTo(0L);
            assertThatThrownBy(() -> client.sendCommand(SierraCommand.EAPPEND, "cart", "E"))
                    .isInstanceOf(JedisAccessControlException.class)
                    .hasMessageStartingWith("NOPERM ");
        }
        assertThatThrownBy(
                        () -> {
                            try (RedisClient client = jedis(protocol, "wrong")) {
                                client.sendCommand(SierraCommand.ESVER, stream);
                            }
                        })
                .hasStackTraceContaining("WRONGPASS ");
    }

    @ParameterizedTest
    @SystemTest
    @EnumSource
    void lettuce_logsIn(ProtocolVersion protocol) {
        String stream = "order-l" + protocol;
        String uri = "redis://alice:%s@127.0.0.1:" + server.address().getPort();
        try (var client = io.lettuce.core.RedisClient.create(uri.formatted("wonderland"))) {
            client.setOptions(ClientOptions.builder().protocolVersion(protocol).build());
            try (StatefulRedisConnection<String, String> connection = client.connect()) {
                StringCodec codec = StringCodec.UTF8;
                connection
                        .sync()
                        .dispatch(
                                SierraCommand.EAPPEND,
                                new ArrayOutput<>(codec),
                                new CommandArgs<>(codec).add(stream).add("E"));
                assertThat(
                                connection
                                        .sync()
                                        .dispatch(
                                                SierraCommand.ESVER,
                                                new IntegerOutput<>(codec),
                                                new CommandArgs<>(codec).add(stream)))
                        .isZero();
            }
        }
        try (var client = io.lettuce.core.RedisClient.create(uri.formatted("wrong"))) {
            client.setOptions(ClientOptions.builder().protocolVersion(protocol).build());
            assertThatThrownBy(client::connect).hasStackTraceContaining("WRONGPASS ");
        }
    }
}
