package io.sierra.server.access;

import io.sierra.storage.concurrent.Published;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** All accounts that can log in. Any thread. */
public final class Accounts {
    private final Map<String, Account> accounts = new ConcurrentSkipListMap<>();
    private final Account everybody;
    @Published private volatile Consumer<Set<Account>> listener = _ -> {};

    /** Begins with {@code defaultUser}, which always exists. */
    Accounts(User defaultUser) {
        everybody = new Account(defaultUser);
        accounts.put(everybody.name(), everybody);
    }

    /** The account of connections without a login, if it allows that. */
    public Account everybody() {
        return everybody;
    }

    /** The account with this name; null if there is none. */
    public @Nullable Account find(String name) {
        return accounts.get(name);
    }

    public Collection<Account> all() {
        return accounts.values();
    }

    /** Sets the one listener for accounts whose rights have changed or that are gone. */
    public void onChange(Consumer<Set<Account>> newListener) {
        listener = newListener;
    }

    /** Whether somebody can still log in as {@code account}. */
    public boolean has(Account account) {
        return accounts.get(account.name()) == account;
    }

    /**
     * Replaces all users. The map is by name and contains the default user. Only the {@link
     * UserStore} calls this, for one change at a time.
     */
    void replace(Map<String, User> users) {
        Set<Account> changed = new HashSet<>(accounts.values());
        changed.removeIf(account -> users.containsKey(account.name()));
        for (Account gone : changed) {
            accounts.remove(gone.name());
            gone.change(User.blank(gone.name()));
        }
        for (User user : users.values()) {
            Account account = accounts.get(user.name());
            if (account == null) {
                accounts.put(user.name(), new Account(user));
            } else {
                if (!account.user().hasRightsOf(user)) {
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
