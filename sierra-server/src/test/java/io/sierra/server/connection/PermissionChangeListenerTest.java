package io.sierra.server.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.SierraServer;
import io.sierra.server.access.Account;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import java.lang.reflect.Field;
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
            ClientListener listener =
                    fieldOf(fieldOf(server, SierraServer.class), ClientListener.class);
            FrontEnd frontEnd = fieldOf(listener, FrontEnd.class);
            CompletableFuture<Set<Account>> notice = new CompletableFuture<>();
            admin.call("ACL", "SETUSER", "clerk", "on", "nopass", "~*", "+@all");
            frontEnd.access().accounts().onChange(notice::complete);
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
