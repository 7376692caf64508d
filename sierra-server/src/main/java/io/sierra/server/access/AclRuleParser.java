package io.sierra.server.access;

import io.sierra.protocol.internal.Excerpt;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies Redis ACL rules such as {@code on}, {@code >password}, {@code ~order-*} and {@code
 * +@read} to a user. Selectors (rules in parentheses) are rejected.
 */
final class AclRuleParser {
    private static final String NO_COMMAND = "Unknown command or category name in ACL";
    private static final int DELETE = 0x7f;
    private static final String SYNTAX = "Syntax error";

    /** First characters of the ACL rules that are not keywords. */
    private static final String RULE_PREFIXES = "><#!~%&+-(";

    private static final String ALREADY_ALL =
            "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not"
                    + " have any effect. Try 'resetkeys' to start with an empty list of patterns";

    private final CommandCatalog catalog;

    AclRuleParser(CommandCatalog catalog) {
        this.catalog = catalog;
    }

    /**
     * Returns the user with the rules applied. Slow if the rules contain passwords.
     *
     * @throws RuleException if a rule is invalid; the message names the rule but never a password
     */
    User apply(User user, List<byte[]> rules) throws RuleException {
        User changed = user;
        boolean isAfterPassword = false;
        for (byte[] rule : rules) {
            String text = new String(rule, StandardCharsets.UTF_8);
            try {
                changed = apply(changed, rule, text);
            } catch (RuleException e) {
                throw new RuleException(
                        "Error in ACL SETUSER modifier '%s': %s"
                                .formatted(redact(text, isAfterPassword), e.getMessage()));
            }
            isAfterPassword = isPassword(text);
        }
        return changed;
    }

    private static boolean isPassword(String rule) {
        return rule.startsWith(">") || rule.startsWith("<");
    }

    /** Hides a password, and any unknown word after it, which may be part of the password. */
    private static String redact(String rule, boolean isAfterPassword) {
        if (isPassword(rule)) {
            return rule.substring(0, 1);
        }
        boolean isRule = !rule.isEmpty() && RULE_PREFIXES.indexOf(rule.charAt(0)) >= 0;
        return isAfterPassword && !isRule ? "..." : Excerpt.of(rule);
    }

    private User apply(User user, byte[] rule, String text) throws RuleException {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "on" -> user.withEnabled(true);
            case "off" -> user.withEnabled(false);
            case "nopass" -> user.withPasswords(/* noneNeeded= */ true, List.of());
            case "resetpass" -> user.withPasswords(/* noneNeeded= */ false, List.of());
            case "allkeys" -> user.withStreams(List.of(NamePattern.ALL));
            case "resetkeys" -> user.withStreams(List.of());
            case "allchannels" -> user.withChannels(List.of(NamePattern.ALL));
            case "resetchannels" -> user.withChannels(List.of());
            case "allcommands" -> user.with(CommandRights.all(catalog));
            case "nocommands" -> user.with(CommandRights.NONE);
            case "reset" -> User.blank(user.name());
            // Accepted and ignored: SierraDB has neither RESTORE payloads nor selectors.
            case "sanitize-payload", "skip-sanitize-payload", "clearselectors" -> user;
            default -> applyPrefixed(user, rule, text);
        };
    }

    private User applyPrefixed(User user, byte[] rule, String text) throws RuleException {
        // Rules are stored space-separated, so only a password, which is hashed, may have spaces.
        boolean isWord = text.chars().noneMatch(c -> c <= ' ' || c == DELETE);
        if (text.isEmpty() || (!isWord && "><".indexOf(text.charAt(0)) < 0)) {
            throw new RuleException(SYNTAX);
        }
        String rest = text.substring(1);
        return switch (text.charAt(0)) {
            case '>' -> addPassword(user, hashOf(passwordIn(rule)));
            case '#' -> addPassword(user, hashIn(rest));
            case '<' -> removePassword(user, hash -> hash.matches(passwordIn(rule)));
            case '!' -> removePassword(user, hashIn(rest)::equals);
            case '~' -> addStreams(user, NamePattern.of(rest, true, true));
            case '%' -> addStreams(user, streamsIn(rest));
            case '&' -> addChannels(user, NamePattern.of(rest, true, true));
            case '+', '-' -> user.with(orThrow(user.commands().with(text, catalog), NO_COMMAND));
            case '(' -> throw new RuleException("Selectors are not supported");
            default -> throw new RuleException(SYNTAX);
        };
    }

    private static byte[] passwordIn(byte[] rule) {
        return Arrays.copyOfRange(rule, 1, rule.length);
    }

    private static PasswordHash hashOf(byte[] password) throws RuleException {
        if (password.length > Logins.MAX_PASSWORD_BYTES) {
            throw new RuleException(
                    "A password can have at most " + Logins.MAX_PASSWORD_BYTES + " bytes");
        }
        return PasswordHash.of(password);
    }

    private static PasswordHash hashIn(String text) throws RuleException {
        return orThrow(
                PasswordHash.parse(text),
                "The provided password hash must be exactly 64 characters and contain only"
                        + " lowercase hexadecimal characters");
    }

    private static User addPassword(User user, PasswordHash hash) {
        return user.withPasswords(/* noneNeeded= */ false, added(user.passwords(), hash));
    }

    private static User removePassword(User user, Predicate<PasswordHash> isToRemove)
            throws RuleException {
        List<PasswordHash> rest =
                user.passwords().stream().filter(hash -> !isToRemove.test(hash)).toList();
        if (rest.size() == user.passwords().size()) {
            throw new RuleException(
                    "The password you are trying to remove from the user does not exist");
        }
        return user.withPasswords(user.needsNoPassword(), rest);
    }

    /** Parses {@code R~pattern}, {@code W~pattern} or {@code RW~pattern}. */
    private static NamePattern streamsIn(String text) throws RuleException {
        int tilde = text.indexOf('~');
        String what = tilde < 0 ? "" : text.substring(0, tilde).toUpperCase(Locale.ROOT);
        if (!List.of("R", "W", "RW", "WR").contains(what)) {
            throw new RuleException(SYNTAX);
        }
        return NamePattern.of(text.substring(tilde + 1), what.contains("R"), what.contains("W"));
    }

    private static User addStreams(User user, NamePattern pattern) throws RuleException {
        List<NamePattern> patterns = user.streams();
        boolean isPresent = patterns.contains(pattern);
        if (!isPresent && patterns.stream().anyMatch(NamePattern::isEverything)) {
            throw new RuleException(ALREADY_ALL);
        }
        return isPresent ? user : user.withStreams(added(patterns, pattern));
    }

    /** Adds a channel pattern. The first explicit pattern replaces the default of all channels. */
    private static User addChannels(User user, NamePattern pattern) {
        boolean hadAll = user.channels().stream().anyMatch(NamePattern::isEverything);
        return user.withChannels(
                hadAll || pattern.isEverything()
                        ? List.of(pattern)
                        : added(user.channels(), pattern));
    }

    private static <T> List<T> added(List<T> list, T element) {
        List<T> longer = new ArrayList<>(list);
        longer.remove(element);
        longer.add(element);
        return longer;
    }

    private static <T> T orThrow(@Nullable T value, String problem) throws RuleException {
        if (value == null) {
            throw new RuleException(problem);
        }
        return value;
    }
}
