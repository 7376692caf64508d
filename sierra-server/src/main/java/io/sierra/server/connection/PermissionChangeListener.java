package io.sierra.server.connection;

import io.sierra.server.access.Account;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Closes the connections that have a subscription or transaction when their user's permissions
 * change, because that work was authorized under the old permissions. Other connections stay open.
 */
final class PermissionChangeListener implements Consumer<Set<Account>> {
    private final FrontEnd frontEnd;

    PermissionChangeListener(FrontEnd frontEnd) {
        this.frontEnd = frontEnd;
    }

    @Override
    public void accept(Set<Account> changed) {
        for (ClientConnection client : frontEnd.connections().values()) {
            if (client.access().concerns(changed)) {
                client.eventLoop().execute(() -> onChange(client));
            }
        }
    }

    private void onChange(ClientConnection client) {
        Account account = client.access().account();
        boolean isUserDeleted = account != null && !frontEnd.access().accounts().has(account);
        client.handler().onChangedRights(isUserDeleted);
    }
}
