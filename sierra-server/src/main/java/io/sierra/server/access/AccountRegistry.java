package io.sierra.server.access;

import io.sierra.server.state.StateMemoryBudget;
import io.sierra.storage.concurrent.Published;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The registry of user accounts by name. Thread-safe. */
public final class AccountRegistry {
    private final Map<String, Account> accounts = new ConcurrentSkipListMap<>();
    private final Account everybody;
    private final UserMemoryQuota memory;
    @Published private volatile Consumer<Set<Account>> listener = _ -> {};

    /** Creates a registry with only {@code defaultUser}, which always exists. */
    AccountRegistry(User defaultUser, StateMemoryBudget budget) {
        memory = new UserMemoryQuota(budget);
        everybody = new Account(defaultUser);
        accounts.put(everybody.name(), everybody);
    }

    /** Returns the default account, which connections use before they log in. */
    public Account defaultAccount() {
        return everybody;
    }

    public @Nullable Account find(String name) {
        return accounts.get(name);
    }

    UserMemoryQuota memory() {
        return memory;
    }

    public Collection<Account> all() {
        return accounts.values();
    }

    /** Sets the only listener, which receives the accounts that were changed or deleted. */
    public void setChangeListener(Consumer<Set<Account>> newListener) {
        listener = newListener;
    }

    /** Returns true if {@code account} has not been deleted. */
    public boolean has(Account account) {
        return accounts.get(account.name()) == account;
    }

    /**
     * Replaces all users. {@code users} is keyed by name and contains the default user. Only the
     * {@link UserStore} calls this method, and never concurrently.
     */
    void replace(Map<String, User> users) {
        memory.update(users.values());
        Set<Account> changed = new HashSet<>(accounts.values());
        changed.removeIf(account -> users.containsKey(account.name()));
        for (Account deleted : changed) {
            accounts.remove(deleted.name());
            deleted.change(User.blank(deleted.name()));
        }
        for (User user : users.values()) {
            Account account = accounts.get(user.name());
            if (account == null) {
                accounts.put(user.name(), new Account(user));
            } else {
                if (!account.user().hasSamePermissionsAs(user)) {
                    changed.add(account);
                }
                account.change(user);
            }
        }
        if (!changed.isEmpty()) {
            listener.accept(changed);
        }
    }
}
