package io.sierra.server.access;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Parses and formats users in Redis's ACL file format: {@code user alice on #<hash> +@read
 * ~order-*}. Empty lines and lines that begin with {@code #} are ignored.
 */
final class AclFileFormat {
    private static final Pattern SPACES = Pattern.compile("[ \t]+");

    private final AclCommandCatalog catalog;
    private final AclRuleParser rules;

    AclFileFormat(AclCommandCatalog catalog) {
        this.catalog = catalog;
        this.rules = new AclRuleParser(catalog);
    }

    /** Returns a map with only the default user, who has all permissions. */
    Map<String, User> defaultUsers() {
        Map<String, User> users = new LinkedHashMap<>();
        users.put(User.DEFAULT, User.initialDefault(catalog));
        return users;
    }

    /**
     * Parses a file into users by name.
     *
     * @throws AclRuleException if a line is invalid; the message gives the line number
     */
    Map<String, User> parse(String text) throws AclRuleException {
        Map<String, User> users = new LinkedHashMap<>();
        int number = 0;
        for (String line : text.lines().map(String::strip).toList()) {
            number++;
            if (!line.isEmpty() && !line.startsWith("#")) {
                User user = parseLine(line, number);
                if (users.put(user.name(), user) != null) {
                    throw invalidLine(number, "user " + user.name() + " is defined twice");
                }
            }
        }
        return users;
    }

    User parseLine(String line) throws AclRuleException {
        return parseLine(line, 1);
    }

    private User parseLine(String line, int number) throws AclRuleException {
        List<String> words = SPACES.splitAsStream(line).toList();
        if (words.size() < 2 || !words.getFirst().equals("user")) {
            throw invalidLine(number, "the line must begin with 'user <name>'");
        }
        try {
            return rules.apply(
                    User.blank(words.get(1)),
                    words.stream()
                            .skip(2)
                            .map(word -> word.getBytes(StandardCharsets.UTF_8))
                            .toList());
        } catch (AclRuleException e) {
            throw invalidLine(number, String.valueOf(e.getMessage()));
        }
    }

    private static AclRuleException invalidLine(int number, String problem) {
        return new AclRuleException("line " + number + ": " + problem);
    }

    static String format(Collection<User> users, String... comments) {
        return Stream.concat(
                        Stream.of(comments).map(comment -> "# " + comment),
                        users.stream().map(User::toAclLine))
                .collect(Collectors.joining("\n", "", "\n"));
    }
}
