package io.sierra.server.access;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The commands that a user may run. ACL rules apply from left to right, as in Redis: {@code +@all
 * -@admin} allows everything except administration.
 */
final class CommandPermissions {
    private static final String EVERYTHING = "+" + AclCommandCatalog.ALL;
    private static final String NOTHING = "-" + AclCommandCatalog.ALL;

    static final CommandPermissions NONE =
            new CommandPermissions(Set.of(), List.of(NOTHING), false);

    private final Set<String> allowed;
    private final List<String> rules;
    private final boolean isEverything;

    private CommandPermissions(Set<String> allowed, List<String> rules, boolean isEverything) {
        this.allowed = Set.copyOf(allowed);
        this.rules = List.copyOf(rules);
        this.isEverything = isEverything;
    }

    static CommandPermissions all(AclCommandCatalog catalog) {
        CommandPermissions all = NONE.with(EVERYTHING, catalog);
        if (all == null) {
            throw new IllegalStateException("the command catalog is empty");
        }
        return all;
    }

    /**
     * Returns these permissions with one more ACL rule applied.
     *
     * @param rule begins with {@code +} or {@code -}
     * @return null if there is no such command or category
     */
    @Nullable CommandPermissions with(String rule, AclCommandCatalog catalog) {
        String word = rule.substring(1).toLowerCase(Locale.ROOT);
        Set<String> named = catalog.named(word);
        Set<String> everything = catalog.named(AclCommandCatalog.ALL);
        if (named == null || everything == null) {
            return null;
        }
        Set<String> changed = new HashSet<>(allowed);
        List<String> described = new ArrayList<>(rules);
        if (word.equals(AclCommandCatalog.ALL)) {
            described.clear();
        }
        described.removeIf(earlier -> earlier.substring(1).equals(word));
        described.add(rule.charAt(0) + word);
        if (rule.charAt(0) == '+') {
            changed.addAll(named);
        } else {
            changed.removeAll(named);
        }
        return new CommandPermissions(changed, described, changed.equals(everything));
    }

    /** Returns true if a lower-case command, such as {@code client|list}, is allowed. */
    boolean allows(String name) {
        return allowed.contains(name);
    }

    boolean allowsEverything() {
        return isEverything;
    }

    /** Returns the ACL rules that grant these permissions, separated by spaces. */
    String text() {
        return String.join(" ", rules);
    }
}
