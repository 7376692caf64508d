package io.sierra.server.access;

import static io.sierra.server.text.ExceptionMessageSimplifier.withoutClassNames;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.CorruptFileException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the local file that caches the user accounts, so that logins work at startup
 * before the store has loaded. The file has a checksum, because a truncated copy without the
 * default user would leave the server open to everyone.
 *
 * @param file null for a cache that keeps nothing
 */
record UserCacheFile(@Nullable Path file, AclFileFormat lines) {
    private static final Logger LOG = LoggerFactory.getLogger(UserCacheFile.class);

    /** The first line, which shows that a missing checksum is not due to an earlier release. */
    private static final String TITLE = "Checksummed copy of the user accounts, read at startup.";

    private static final String VERSION_LABEL = "Version: ";
    private static final Pattern VERSION =
            Pattern.compile("^# " + VERSION_LABEL + "(\\d{1,18})$", Pattern.MULTILINE);

    private static final String LOGIN_REQUIRED = "The store requires a login.";

    /** Returns the cached list, unless the file is missing or corrupt. */
    Optional<UserList> read() {
        if (file == null || !Files.exists(file)) {
            return Optional.empty();
        }
        try {
            String text = textOf(file);
            Map<String, User> users = lines.defaultUsers();
            users.putAll(lines.parse(text));
            boolean isLoginRequired = text.lines().anyMatch(("# " + LOGIN_REQUIRED)::equals);
            return Optional.of(new UserList(users, isLoginRequired, versionOf(text)));
        } catch (IOException | AclRuleException e) {
            LOG.warn(
                    "ignoring the cached user accounts in {}: {}",
                    file,
                    withoutClassNames(e.toString()));
            return Optional.empty();
        }
    }

    /** Returns the file's text in the {@link AclFileFormat}; throws if the file is corrupt. */
    private static String textOf(Path file) throws IOException {
        byte[] contents = Files.readAllBytes(file);
        String text = new String(ChecksummedFile.verifyAndStrip(contents), UTF_8);
        boolean isOfEarlierRelease =
                !text.contains(TITLE) && text.contains("\nuser " + User.DEFAULT + " ");
        if (!ChecksummedFile.hasChecksum(contents) && !isOfEarlierRelease) {
            throw new CorruptFileException("the file is incomplete");
        }
        return text;
    }

    /** Returns how many events of {@code $users} a file's text reflects; 0 if it does not say. */
    private static long versionOf(String text) {
        Matcher line = VERSION.matcher(text);
        return line.find() ? Long.parseLong(line.group(1)) : 0;
    }

    /**
     * Replaces the file, unless it already holds this list. After a failure, deletes the file,
     * whose outdated list could admit clients at the next start.
     */
    void write(UserList list) {
        if (file == null) {
            return;
        }
        byte[] contents = ChecksummedFile.withChecksum(format(list).getBytes(UTF_8));
        try {
            if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), contents)) {
                OwnerOnlyFileWriter.write(file, new String(contents, UTF_8));
            }
        } catch (IOException e) {
            LOG.warn(
                    "cannot write the cached user accounts to {}: {}",
                    file,
                    withoutClassNames(e.toString()));
            var _ = file.toFile().delete();
        }
    }

    private static String format(UserList list) {
        List<String> comments = new ArrayList<>();
        comments.add(TITLE);
        comments.add("Do not edit: the server overwrites this file. Use ACL SETUSER instead.");
        comments.add(VERSION_LABEL + list.version());
        if (list.isLoginRequired()) {
            comments.add(LOGIN_REQUIRED);
        }
        return AclFileFormat.format(list.users().values(), comments.toArray(String[]::new));
    }
}
