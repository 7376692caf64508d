package io.sierra.server.access;

import io.sierra.storage.WrongSettingException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Keeps users in an ACL file. As in Redis, changes stay in memory until {@code ACL SAVE}. */
final class FileUserStore implements UserStore {
    private final Path file;
    private final AclFileFormat lines;
    private final AclRuleParser rules;
    private final Accounts accounts;

    /** Loads the users from {@code file}; throws if the file cannot be read or parsed. */
    FileUserStore(Path file, CommandCatalog catalog, Accounts accounts) throws IOException {
        this.file = file;
        this.lines = new AclFileFormat(catalog);
        this.rules = new AclRuleParser(catalog);
        this.accounts = accounts;
        try {
            load();
        } catch (NoSuchFileException e) {
            throw new WrongSettingException("cannot read the users file: no such file: " + file, e);
        } catch (IOException | RuleException e) {
            throw new WrongSettingException("cannot read the users file: " + e.getMessage(), e);
        }
        TrimPermissionWarning.log(accounts.all());
    }

    @Override
    public synchronized void change(String name, List<byte[]> changes) throws RuleException {
        Map<String, User> users = users();
        User changed = rules.apply(users.getOrDefault(name, User.blank(name)), changes);
        users.put(name, accounts.memory().admit(users.get(name), changed));
        accounts.replace(users);
    }

    @Override
    public synchronized boolean delete(String name) {
        Map<String, User> users = users();
        boolean existed = users.remove(name) != null;
        accounts.replace(users);
        return existed;
    }

    private Map<String, User> users() {
        Map<String, User> users = new LinkedHashMap<>();
        accounts.all().forEach(account -> users.put(account.name(), account.user()));
        return users;
    }

    @Override
    public synchronized void save() throws IOException {
        PrivateFileWriter.write(file, AclFileFormat.format(users().values()));
    }

    @Override
    public synchronized void load() throws RuleException, IOException {
        String text = Files.readString(file, StandardCharsets.UTF_8);
        try {
            accounts.replace(lines.parse(text));
        } catch (RuleException e) {
            throw new RuleException(file + ": " + e.getMessage());
        }
    }

    @Override
    public void close() {}
}
