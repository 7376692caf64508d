package io.sierra.server.access;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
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

    private final CommandCatalog catalog;
    private final AclRuleParser rules;

    AclFileFormat(CommandCatalog catalog) {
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
     * Parses a file into users by name. The result always contains the default user.
     *
     * @throws RuleException if a line is invalid; the message gives the line number
     */
    Map<String, User> parse(String text) throws RuleException {
        Map<String, User> users = defaultUsers();
        List<String> seen = new ArrayList<>();
        int number = 0;
        for (String line : text.lines().map(String::strip).toList()) {
            number++;
            if (!line.isEmpty() && !line.startsWith("#")) {
                User user = parseLine(line, number);
                if (seen.contains(user.name())) {
                    throw invalidLine(number, "user " + user.name() + " is defined twice");
                }
                seen.add(user.name());
                users.put(user.name(), user);
            }
        }
        return users;
    }

    User parseLine(String line) throws RuleException {
        return parseLine(line, 1);
    }

    private User parseLine(String line, int number) throws RuleException {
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
        } catch (RuleException e) {
            throw invalidLine(number, String.valueOf(e.getMessage()));
        }
    }

    private static RuleException invalidLine(int number, String problem) {
        return new RuleException("line " + number + ": " + problem);
    }

    /** Formats users as an ACL file that begins with the given comment lines. */
    static String format(Collection<User> users, String... comments) {
        return Stream.concat(
                        Stream.of(comments).map(comment -> "# " + comment),
                        users.stream().map(User::line))
                .collect(Collectors.joining("\n", "", "\n"));
    }
}
