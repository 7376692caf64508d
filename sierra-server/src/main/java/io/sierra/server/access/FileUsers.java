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

/** Users of a file, as in Redis: changes are in memory until they are saved. */
final class FileUsers implements UserStore {
    private final Path file;
    private final UserLines lines;
    private final UserRules rules;
    private final Accounts accounts;

    /**
     * Reads the users in {@code file}.
     *
     * @throws IOException if it cannot be read or understood
     */
    FileUsers(Path file, CommandCatalog catalog, Accounts accounts) throws IOException {
        this.file = file;
        this.lines = new UserLines(catalog);
        this.rules = new UserRules(catalog);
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
        users.put(name, rules.apply(users.getOrDefault(name, User.blank(name)), changes));
        accounts.replace(users);
    }

    @Override
    public synchronized boolean delete(String name) {
        Map<String, User> users = users();
        boolean wasThere = users.remove(name) != null;
        accounts.replace(users);
        return wasThere;
    }

    private Map<String, User> users() {
        Map<String, User> users = new LinkedHashMap<>();
        accounts.all().forEach(account -> users.put(account.name(), account.user()));
        return users;
    }

    @Override
    public synchronized void save() throws IOException {
        PrivateFile.write(file, UserLines.format(users().values()));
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
