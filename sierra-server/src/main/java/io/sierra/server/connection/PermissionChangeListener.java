package io.sierra.server.connection;

import io.sierra.server.access.Account;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Closes the connections that have a subscription or transaction when their user's permissions
 * change, because that work was authorized under the old permissions. Other connections stay open.
 * Also ends subscriptions and blocked reads while the node may have missed such a change, and
 * reviews the provisional logins of clients that send no request.
 */
final class PermissionChangeListener implements Consumer<Set<Account>> {
    private final ConnectionServices frontEnd;

    PermissionChangeListener(ConnectionServices frontEnd) {
        this.frontEnd = frontEnd;
    }

    @Override
    public void accept(Set<Account> changed) {
        for (ClientConnection client : frontEnd.connections().values()) {
            if (client.permissions().concerns(changed)) {
                // The queue that also carries events, so that no later event overtakes the notice.
                client.resumeAfter(() -> onChange(client));
            }
        }
    }

    void onSecond() {
        boolean isConfirmed = frontEnd.access().areUsersConfirmed();
        for (ClientConnection client : frontEnd.connections().values()) {
            if (!isConfirmed) {
                client.resumeAfter(() -> endWorkIfUnconfirmed(client));
            } else if (client.permissions().needsReview()) {
                client.resumeAfter(client.permissions()::reviewProvisionalLogin);
            }
        }
    }

    private void endWorkIfUnconfirmed(ClientConnection client) {
        if (!frontEnd.access().areUsersConfirmed()) {
            client.handler().onUserListUnconfirmed();
        }
    }

    private void onChange(ClientConnection client) {
        Account account = client.permissions().account();
        boolean isUserDeleted = account != null && !frontEnd.access().accounts().has(account);
        client.handler().onPermissionsChanged(isUserDeleted);
    }
}
