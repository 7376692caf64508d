package io.sierra.server.access;

import static io.sierra.protocol.id.SystemStreamKind.Names.USER_DELETED;
import static io.sierra.protocol.id.SystemStreamKind.Names.USER_SET;

import io.sierra.cluster.health.UserListTracker;
import io.sierra.server.access.UserStream.PayloadSupplier;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps users as events of the {@link UserStream}, so that all nodes have the same users. Each
 * event holds the new state of a user, or the name of a deleted user.
 */
final class SystemStreamUserStore implements UserStore {
    private final UserStream stream;
    private final AclRuleParser rules;
    private final AccountRegistry accounts;
    private final UserListConfirmation confirmation;
    private final byte @Nullable [] defaultPassword;

    /** Lets this node's changes take turns, instead of conflicting with each other. */
    private final Object changeLock = new Object();

    private boolean hasCheckedPermissions;

    /**
     * Creates a store that publishes nothing until {@link #refreshAccounts}.
     *
     * @param defaultPassword overrides the default user's stored password; null for no override
     */
    SystemStreamUserStore(
            UserStream stream,
            AclCommandCatalog catalog,
            AccountRegistry accounts,
            UserListConfirmation confirmation,
            byte @Nullable [] defaultPassword) {
        this.stream = stream;
        this.rules = new AclRuleParser(catalog);
        this.accounts = accounts;
        this.confirmation = confirmation;
        this.defaultPassword = defaultPassword;
    }

    @Override
    public boolean requiresLogin() {
        return defaultPassword != null;
    }

    @Override
    public boolean dependsOnUserStream() {
        return true;
    }

    @Override
    public boolean isDefaultUserLocked() {
        return defaultPassword == null && stream.list().isDefaultLocked();
    }

    @Override
    public void refreshAccounts() {
        UserList list = stream.list();
        Map<String, User> effective = new LinkedHashMap<>(list.users());
        effective.put(
                User.DEFAULT,
                defaultPassword == null
                        ? list.effectiveDefault()
                        : list.storedDefault().withPassword(defaultPassword));
        accounts.replace(effective);
        if (stream.hasRead() && !hasCheckedPermissions) {
            hasCheckedPermissions = true;
            TrimPermissionWarning.log(accounts.all());
        }
        if (list.version() != UserListTracker.UNKNOWN) {
            confirmation.onApplied(list.version(), accounts.all());
            confirmation.setOpenByCache(
                    !stream.hasRead()
                            && accounts.defaultAccount().user().allowsPasswordlessLogin());
        }
    }

    @Override
    public void setUser(String name, List<byte[]> changes) throws AclRuleException {
        var _ = write(USER_SET, latest -> changed(latest, name, changes).toAclLine());
        if (AclRuleParser.waivesLogin(name, changes)) {
            stream.waiveLogin();
            requireMajorityAfterChange();
        }
    }

    private User changed(UserList list, String name, List<byte[]> changes) throws AclRuleException {
        User user = list.users().getOrDefault(name, User.blank(name));
        boolean keepsConfiguredPassword =
                name.equals(User.DEFAULT) && !AclRuleParser.waivesLogin(name, changes);
        User changed =
                defaultPassword != null && keepsConfiguredPassword
                        ? changeWithPassword(user, changes, defaultPassword)
                        : rules.apply(user, changes);
        return accounts.memory().admit(list.users().get(name), changed);
    }

    /** Rejects changes to the default user's password, which comes from the settings. */
    private User changeWithPassword(User user, List<byte[]> changes, byte[] password)
            throws AclRuleException {
        User effective = user.withPassword(password);
        User changed = rules.apply(effective, changes);
        if (!changed.passwords().equals(effective.passwords())) {
            throw new AclRuleException(
                    "The password of the default user is set by access.password");
        }
        return changed.withPasswords(user.needsNoPassword(), user.passwords());
    }

    @Override
    public boolean deleteUser(String name) throws AclRuleException {
        stream.requireLatest(); // the user may be new
        return write(USER_DELETED, latest -> latest.users().containsKey(name) ? name : null);
    }

    /**
     * Stores a change, and waits until all nodes that respond see it. These must be a majority.
     *
     * @return false if no event was needed
     */
    private boolean write(String eventName, PayloadSupplier change) throws AclRuleException {
        if (!stream.hasRead()) {
            throw new AclRuleException(NOT_LOADED);
        }
        if (!confirmation.awaitMajority()) {
            throw new AclRuleException(
                    "Users cannot be changed now: this node cannot reach a majority of the"
                            + " cluster");
        }
        boolean isWritten;
        synchronized (changeLock) {
            isWritten = stream.append(eventName, change);
        }
        requireMajorityAfterChange();
        return isWritten;
    }

    private void requireMajorityAfterChange() throws AclRuleException {
        if (!confirmation.awaitMajority()) {
            throw new AclRuleException(
                    "The change is stored, but has not reached a majority of the cluster: repeat"
                            + " the command");
        }
    }

    @Override
    public void saveUsersFile() throws AclRuleException {
        throw noFile();
    }

    @Override
    public void loadUsersFile() throws AclRuleException {
        throw noFile();
    }

    private static AclRuleException noFile() {
        return new AclRuleException(
                "This server is not configured to use an ACL file (access.users_file): user"
                        + " accounts are kept in the store, and every change is saved immediately");
    }
}
