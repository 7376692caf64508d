package io.sierra.server.connection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.SierraServer;
import io.sierra.server.access.Account;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.subscriptions.SubscriptionRegistry;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.PollingSupport;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class PermissionChangeListenerTest {
    @Test
    void lateNotice_closesOnlyConnectionsWhoseWorkPrecedesTheChange() throws Exception {
        try (RealServer server = new RealServer();
                RespClient admin = server.connect();
                RespClient earlier = server.connect();
                RespClient later = server.connect()) {
            ConnectionServices frontEnd = frontEndOf(server);
            CompletableFuture<Set<Account>> notice = new CompletableFuture<>();
            admin.call("ACL", "SETUSER", "clerk", "on", "nopass", "~*", "+@all");
            frontEnd.access().accounts().setChangeListener(notice::complete);
            earlier.call("AUTH", "clerk", "any");
            later.call("AUTH", "clerk", "any");
            earlier.call("MULTI");
            admin.call("ACL", "SETUSER", "clerk", "-eappend");
            earlier.call("PING");
            later.call("MULTI");

            new PermissionChangeListener(frontEnd).accept(notice.get(1, TimeUnit.MINUTES));
            for (ClientConnection connection : frontEnd.connections().values()) {
                CompletableFuture.runAsync(() -> {}, connection.eventLoop())
                        .get(1, TimeUnit.MINUTES);
            }

            assertThat(earlier.readUntilKilled()).isEmpty();
            assertThat(later.call("EXEC")).isEqualTo("*0\r\n");
        }
    }

    @Test
    void eventAppendedAfterAChange_isNotSent_evenIfTheEventLoopIsBehind() throws Exception {
        try (RealServer server = new RealServer();
                RespClient clerk = server.connect()) {
            ConnectionServices frontEnd = frontEndOf(server);
            clerk.call("ACL", "SETUSER", "clerk", "on", "nopass", "~*", "+@all");
            clerk.call("AUTH", "clerk", "any");
            ClientConnection connection = frontEnd.connections().values().iterator().next();
            clerk.call("SUBSCRIBE", "sierra:stream:hidden");
            SubscriptionRegistry subscriptions =
                    SubscriptionRegistry.of((CommandDispatcher) connection.handler());
            CompletableFuture<Void> release = blockDeliveryOfResults(connection);
            try {
                frontEnd.access().setUser("clerk", List.of("resetkeys".getBytes(UTF_8)));
                server.appendUnchecked(
                        "hidden", StreamId.of("hidden").defaultPartitionKey(), "E", "");
                while (subscriptions.all().allMatch(each -> each.sentEvents() == 0)) {
                    PollingSupport.pause();
                }
            } finally {
                release.complete(null);
            }

            assertThat(clerk.readUntilKilled()).doesNotContain("hidden");
        }
    }

    /** Stops the event loop inside its completion queue until the result is completed. */
    private static CompletableFuture<Void> blockDeliveryOfResults(ClientConnection connection) {
        CompletableFuture<Void> blocked = new CompletableFuture<>();
        CompletableFuture<Void> release = new CompletableFuture<>();
        connection.resumeAfter(() -> {
            blocked.complete(null);
            release.join();
        });
        blocked.join();
        return release;
    }

    private static ConnectionServices frontEndOf(RealServer server) throws IllegalAccessException {
        ClientListener listener =
                fieldOf(fieldOf(server, SierraServer.class), ClientListener.class);
        return fieldOf(listener, ConnectionServices.class);
    }

    private static <T> T fieldOf(Object owner, Class<T> type) throws IllegalAccessException {
        Field field =
                Stream.of(owner.getClass().getDeclaredFields())
                        .filter(each -> each.getType() == type)
                        .findFirst()
                        .orElseThrow();
        field.setAccessible(true);
        return type.cast(field.get(owner));
    }
}
