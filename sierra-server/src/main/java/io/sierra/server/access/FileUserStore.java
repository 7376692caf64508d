package io.sierra.server.access;

import io.sierra.server.text.TextFiles;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.meta.WrongSettingException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Keeps users in an ACL file. As in Redis, changes stay in memory until {@code ACL SAVE}. If the
 * file does not define the default user, the stored default user applies.
 */
final class FileUserStore implements UserStore {
    private final Path file;
    private final UserStream stream;
    private final AclFileFormat lines;
    private final AclRuleParser rules;
    private final AccountRegistry accounts;

    /** The users of the file, with the changes since it was read. Replaced, never modified. */
    @Published private volatile Map<String, User> defined;

    /** Loads the users from {@code file}; throws if the file cannot be read or parsed. */
    FileUserStore(Path file, UserStream stream, AclCommandCatalog catalog, AccountRegistry accounts)
            throws IOException {
        this.file = file;
        this.stream = stream;
        this.lines = new AclFileFormat(catalog);
        this.rules = new AclRuleParser(catalog);
        this.accounts = accounts;
        try {
            defined = read();
        } catch (NoSuchFileException e) {
            throw new WrongSettingException("cannot read the users file: no such file: " + file, e);
        } catch (IOException | AclRuleException e) {
            throw new WrongSettingException("cannot read the users file: " + e.getMessage(), e);
        }
        refreshAccounts();
        TrimPermissionWarning.log(accounts.all());
    }

    /** Without the file, even a default user that is merely restricted would gain permissions. */
    @Override
    public boolean requiresLogin() {
        User user = defined.get(User.DEFAULT);
        return user != null && !(user.allowsPasswordlessLogin() && user.isUnlimited());
    }

    @Override
    public boolean dependsOnUserStream() {
        return !defined.containsKey(User.DEFAULT);
    }

    @Override
    public boolean isDefaultUserLocked() {
        return dependsOnUserStream() && stream.list().isDefaultLocked();
    }

    @Override
    public synchronized void refreshAccounts() {
        accounts.replace(users());
    }

    private Map<String, User> users() {
        Map<String, User> users = new LinkedHashMap<>();
        users.put(User.DEFAULT, stream.list().effectiveDefault());
        users.putAll(defined);
        return users;
    }

    @Override
    public void setUser(String name, List<byte[]> changes) throws AclRuleException {
        apply(name, changes);
        // Not under the lock, which the stream takes to publish.
        if (name.equals(User.DEFAULT) && requiresLogin()) {
            stream.requireLogin();
        } else if (AclRuleParser.waivesLogin(name, changes)) {
            stream.waiveLogin();
        }
    }

    private synchronized void apply(String name, List<byte[]> changes) throws AclRuleException {
        User old =
                name.equals(User.DEFAULT) && isDefaultUserLocked()
                        ? stream.list()
                                .storedDefault()
                                .withPasswords(/* noneNeeded= */ false, List.of())
                        : users().get(name);
        User changed = rules.apply(old == null ? User.blank(name) : old, changes);
        Map<String, User> users = new LinkedHashMap<>(defined);
        users.put(name, accounts.memory().admit(old, changed));
        define(users);
    }

    @Override
    public synchronized boolean deleteUser(String name) {
        Map<String, User> users = new LinkedHashMap<>(defined);
        boolean existed = users.remove(name) != null;
        define(users);
        return existed;
    }

    private synchronized void define(Map<String, User> users) {
        defined = users;
        refreshAccounts();
    }

    @Override
    public synchronized void saveUsersFile() throws IOException {
        OwnerOnlyFileWriter.write(file, AclFileFormat.format(new TreeMap<>(users()).values()));
    }

    @Override
    public void loadUsersFile() throws AclRuleException, IOException {
        Map<String, User> users = read();
        if (!users.containsKey(User.DEFAULT) && !stream.isLoaded()) {
            throw new AclRuleException(NOT_LOADED);
        }
        define(users);
        if (requiresLogin()) {
            stream.requireLogin();
        }
    }

    private Map<String, User> read() throws AclRuleException, IOException {
        String text = TextFiles.read(file);
        try {
            return lines.parse(text);
        } catch (AclRuleException e) {
            throw new AclRuleException(file + ": " + e.getMessage());
        }
    }
}
