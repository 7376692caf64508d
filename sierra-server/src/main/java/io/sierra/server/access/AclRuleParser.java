package io.sierra.server.access;

import io.sierra.protocol.id.TextExcerpt;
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
record AclRuleParser(AclCommandCatalog catalog) {
    private static final String NO_COMMAND = "Unknown command or category name in ACL";
    private static final int DELETE = 0x7f;
    private static final String SYNTAX = "Syntax error";

    /** First characters of the ACL rules that are not keywords. */
    private static final String RULE_PREFIXES = "><#!~%&+-(";

    private static final String ALREADY_ALL =
            "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not"
                    + " have any effect. Try 'resetkeys' to start with an empty list of patterns";

    /**
     * Returns the user with the rules applied. Slow if the rules contain passwords.
     *
     * @throws AclRuleException if a rule is invalid; the message names the rule but never a
     *     password
     */
    User apply(User user, List<byte[]> rules) throws AclRuleException {
        User changed = user;
        boolean isAfterPassword = false;
        for (byte[] rule : rules) {
            String text = new String(rule, StandardCharsets.UTF_8);
            try {
                changed = apply(changed, rule, text);
            } catch (AclRuleException e) {
                throw new AclRuleException(
                        "Error in ACL SETUSER modifier '%s': %s"
                                .formatted(redact(text, isAfterPassword), e.getMessage()));
            }
            isAfterPassword = isPassword(text);
        }
        return changed;
    }

    /**
     * Returns true if the rules give the default user {@code nopass}, and no later rule undoes it.
     */
    static boolean waivesLogin(String name, List<byte[]> rules) {
        boolean isNoPass = false;
        for (byte[] rule : rules) {
            String text = new String(rule, StandardCharsets.UTF_8).toLowerCase(Locale.ROOT);
            if (text.matches("(?s)nopass|resetpass|reset|[>#].*")) {
                isNoPass = text.equals("nopass");
            }
        }
        return isNoPass && name.equals(User.DEFAULT);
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
        return isAfterPassword && !isRule ? "..." : TextExcerpt.of(rule);
    }

    private User apply(User user, byte[] rule, String text) throws AclRuleException {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "on" -> user.withEnabled(true);
            case "off" -> user.withEnabled(false);
            case "nopass" -> user.withPasswords(/* noneNeeded= */ true, List.of());
            case "resetpass" -> user.withPasswords(/* noneNeeded= */ false, List.of());
            case "allkeys" -> user.withStreams(List.of(AclNamePattern.ALL));
            case "resetkeys" -> user.withStreams(List.of());
            case "allchannels" -> user.withChannels(List.of(AclNamePattern.ALL));
            case "resetchannels" -> user.withChannels(List.of());
            case "allcommands" -> user.with(CommandPermissions.all(catalog));
            case "nocommands" -> user.with(CommandPermissions.NONE);
            case "reset" -> User.blank(user.name());
            // Accepted and ignored: SierraDB has neither RESTORE payloads nor selectors.
            case "sanitize-payload", "skip-sanitize-payload", "clearselectors" -> user;
            default -> applyPrefixed(user, rule, text);
        };
    }

    private User applyPrefixed(User user, byte[] rule, String text) throws AclRuleException {
        // Rules are stored space-separated, so only a password, which is hashed, may have spaces.
        boolean isWord = text.chars().noneMatch(c -> c <= ' ' || c == DELETE);
        if (text.isEmpty() || (!isWord && "><".indexOf(text.charAt(0)) < 0)) {
            throw new AclRuleException(SYNTAX);
        }
        String rest = text.substring(1);
        return switch (text.charAt(0)) {
            case '>' -> addPassword(user, hashOf(passwordIn(rule)));
            case '#' -> addPassword(user, hashIn(rest));
            case '<' -> removePassword(user, hash -> hash.matches(passwordIn(rule)));
            case '!' -> removePassword(user, hashIn(rest)::equals);
            case '~' -> addStreams(user, AclNamePattern.of(rest, true, true));
            case '%' -> addStreams(user, streamsIn(rest));
            case '&' -> addChannels(user, AclNamePattern.of(rest, true, true));
            case '+', '-' -> user.with(orThrow(user.commands().with(text, catalog), NO_COMMAND));
            case '(' -> throw new AclRuleException("Selectors are not supported");
            default -> throw new AclRuleException(SYNTAX);
        };
    }

    private static byte[] passwordIn(byte[] rule) {
        return Arrays.copyOfRange(rule, 1, rule.length);
    }

    private static PasswordHash hashOf(byte[] password) throws AclRuleException {
        if (password.length == 0) {
            throw new AclRuleException(
                    "The password is empty: use 'nopass' for a user who needs none");
        }
        if (password.length > PasswordVerifier.MAX_PASSWORD_BYTES) {
            throw new AclRuleException(
                    "A password can have at most "
                            + PasswordVerifier.MAX_PASSWORD_BYTES
                            + " bytes");
        }
        return PasswordHash.of(password);
    }

    private static PasswordHash hashIn(String text) throws AclRuleException {
        return orThrow(
                PasswordHash.parse(text),
                "The provided password hash must be exactly 64 characters and contain only"
                        + " lowercase hexadecimal characters");
    }

    private static User addPassword(User user, PasswordHash hash) {
        return user.withPasswords(/* noneNeeded= */ false, added(user.passwords(), hash));
    }

    private static User removePassword(User user, Predicate<PasswordHash> isToRemove)
            throws AclRuleException {
        List<PasswordHash> rest =
                user.passwords().stream().filter(hash -> !isToRemove.test(hash)).toList();
        if (rest.size() == user.passwords().size()) {
            throw new AclRuleException(
                    "The password you are trying to remove from the user does not exist");
        }
        return user.withPasswords(user.needsNoPassword(), rest);
    }

    /** Parses {@code R~pattern}, {@code W~pattern} or {@code RW~pattern}. */
    private static AclNamePattern streamsIn(String text) throws AclRuleException {
        int tilde = text.indexOf('~');
        String what = tilde < 0 ? "" : text.substring(0, tilde).toUpperCase(Locale.ROOT);
        if (!List.of("R", "W", "RW", "WR").contains(what)) {
            throw new AclRuleException(SYNTAX);
        }
        return AclNamePattern.of(text.substring(tilde + 1), what.contains("R"), what.contains("W"));
    }

    private static User addStreams(User user, AclNamePattern pattern) throws AclRuleException {
        List<AclNamePattern> patterns = user.streams();
        boolean isPresent = patterns.contains(pattern);
        if (!isPresent && patterns.stream().anyMatch(AclNamePattern::isEverything)) {
            throw new AclRuleException(ALREADY_ALL);
        }
        return isPresent ? user : user.withStreams(added(patterns, pattern));
    }

    /** Adds a channel pattern. The first explicit pattern replaces the default of all channels. */
    private static User addChannels(User user, AclNamePattern pattern) {
        boolean hadAll = user.channels().stream().anyMatch(AclNamePattern::isEverything);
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

    private static <T> T orThrow(@Nullable T value, String problem) throws AclRuleException {
        if (value == null) {
            throw new AclRuleException(problem);
        }
        return value;
    }
}
