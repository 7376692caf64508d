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
 * Users as lines of text, {@code user alice on #<hash> +@read ~order-*}, the form of Redis' own
 * files. Empty lines and those that begin with {@code #} are ignored.
 */
final class UserLines {
    private static final Pattern SPACES = Pattern.compile("[ \t]+");

    private final CommandCatalog catalog;
    private final UserRules rules;

    UserLines(CommandCatalog catalog) {
        this.catalog = catalog;
        this.rules = new UserRules(catalog);
    }

    /** Users with only the default one, who may do everything. */
    Map<String, User> none() {
        Map<String, User> users = new LinkedHashMap<>();
        users.put(User.DEFAULT, User.everybody(catalog));
        return users;
    }

    /**
     * Reads all users of a text, by name. The default user is always among them.
     *
     * @throws RuleException which names the line that is wrong
     */
    Map<String, User> parse(String text) throws RuleException {
        Map<String, User> users = none();
        List<String> seen = new ArrayList<>();
        int number = 0;
        for (String line : text.lines().map(String::strip).toList()) {
            number++;
            if (!line.isEmpty() && !line.startsWith("#")) {
                User user = parseLine(line, number);
                if (seen.contains(user.name())) {
                    throw wrong(number, "user " + user.name() + " is defined twice");
                }
                seen.add(user.name());
                users.put(user.name(), user);
            }
        }
        return users;
    }

    /**
     * Reads the user of one line.
     *
     * @throws RuleException if it cannot be understood
     */
    User parseLine(String line) throws RuleException {
        return parseLine(line, 1);
    }

    private User parseLine(String line, int number) throws RuleException {
        List<String> words = SPACES.splitAsStream(line).toList();
        if (words.size() < 2 || !words.getFirst().equals("user")) {
            throw wrong(number, "the line must begin with 'user <name>'");
        }
        try {
            return rules.apply(
                    User.blank(words.get(1)),
                    words.stream()
                            .skip(2)
                            .map(word -> word.getBytes(StandardCharsets.UTF_8))
                            .toList());
        } catch (RuleException e) {
            throw wrong(number, String.valueOf(e.getMessage()));
        }
    }

    private static RuleException wrong(int number, String problem) {
        return new RuleException("line " + number + ": " + problem);
    }

    /** Writes users as text, after some comments. */
    static String format(Collection<User> users, String... comments) {
        return Stream.concat(
                        Stream.of(comments).map(comment -> "# " + comment),
                        users.stream().map(User::line))
                .collect(Collectors.joining("\n", "", "\n"));
    }
}
