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
final class CommandRights {
    private static final String EVERYTHING = "+" + CommandCatalog.ALL;
    private static final String NOTHING = "-" + CommandCatalog.ALL;

    static final CommandRights NONE = new CommandRights(Set.of(), List.of(NOTHING), false);

    private final Set<String> allowed;
    private final List<String> rules;
    private final boolean isEverything;

    private CommandRights(Set<String> allowed, List<String> rules, boolean isEverything) {
        this.allowed = Set.copyOf(allowed);
        this.rules = List.copyOf(rules);
        this.isEverything = isEverything;
    }

    static CommandRights all(CommandCatalog catalog) {
        CommandRights all = NONE.with(EVERYTHING, catalog);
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
    @Nullable CommandRights with(String rule, CommandCatalog catalog) {
        String word = rule.substring(1).toLowerCase(Locale.ROOT);
        Set<String> named = catalog.named(word);
        Set<String> everything = catalog.named(CommandCatalog.ALL);
        if (named == null || everything == null) {
            return null;
        }
        Set<String> changed = new HashSet<>(allowed);
        List<String> described = new ArrayList<>(rules);
        if (word.equals(CommandCatalog.ALL)) {
            described.clear();
        }
        described.removeIf(earlier -> earlier.substring(1).equals(word));
        described.add(rule.charAt(0) + word);
        if (rule.charAt(0) == '+') {
            changed.addAll(named);
        } else {
            changed.removeAll(named);
        }
        return new CommandRights(changed, described, changed.equals(everything));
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
