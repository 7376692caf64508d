package io.sierra.testing;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the released tests that the current tests do not repeat word for word.
 *
 * <p>A test has changed if its method was edited or removed. If a field or a helper method was
 * edited or removed, the whole class has changed, and so has each class that mentions a changed
 * class. Imports, class annotations and added members are ignored.
 */
final class ChangedTestFinder {
    private static final Pattern CLASS_BODY =
            Pattern.compile("(?ms)^(?:[a-z]+ )*class [^{]*\\{(.*)^}");

    /** In formatted code, a member begins after an empty line, at the first indentation level. */
    private static final Pattern MEMBER_SEPARATOR = Pattern.compile("\n\n(?= {4}\\S)");

    private static final Pattern TEST_METHOD =
            Pattern.compile("(?ms)^ {4}@(?:Parameterized)?Test\\b.*?^ {4}void (\\w+)\\(");

    private final Map<String, String> releasedSources = new HashMap<>();
    private final Set<String> changedClasses = new HashSet<>();
    private final Set<String> changedMethods = new HashSet<>();

    /** Compares two versions of a class. The current source of a removed class is empty. */
    void compare(String className, String released, String current) {
        releasedSources.merge(className, released, String::concat);
        if (current.isEmpty()) {
            changedClasses.add(className);
            return;
        }
        Matcher body = CLASS_BODY.matcher(released);
        MEMBER_SEPARATOR
                .splitAsStream(body.find() ? body.group(1) : released)
                .filter(member -> !current.contains(member))
                .forEach(member -> addChange(className, member));
    }

    private void addChange(String className, String member) {
        Matcher test = TEST_METHOD.matcher(member);
        if (test.find()) {
            changedMethods.add(test.group(1));
        } else {
            changedClasses.add(className);
        }
    }

    /** Returns the simple names of the changed classes and of the changed test methods. */
    Set<String> changedNames() {
        Set<String> names = new HashSet<>(changedMethods);
        changedClasses.forEach(className -> addWithUsers(className, names));
        return names;
    }

    private void addWithUsers(String className, Set<String> names) {
        if (!names.add(className)) {
            return;
        }
        Pattern mention = Pattern.compile("\\b" + Pattern.quote(className) + "\\b");
        for (Map.Entry<String, String> source : releasedSources.entrySet()) {
            if (mention.matcher(source.getValue()).find()) {
                addWithUsers(source.getKey(), names);
            }
        }
    }
}
