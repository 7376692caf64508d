package io.sierra.apicheck;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A field, method or constructor, and its line in a signature file.
 *
 * @param modifiers the modifiers that affect compatibility, visibility first
 * @param erased the name and descriptor, by which the JVM links the member
 * @param generic the generic signature; equal to {@code erased} if there is none
 * @param exceptions the checked exceptions
 */
record MemberSignature(
        List<String> modifiers, String erased, String generic, List<String> exceptions) {
    private static final Pattern LINE =
            Pattern.compile(
                    "((?:public|protected)(?: (?:static|final|abstract|varargs))*) (.+?)"
                            + "(?: as (.+?))?(?: throws (.+))?");

    static boolean isMember(String line) {
        return LINE.matcher(line).matches();
    }

    static MemberSignature parse(String line) {
        Matcher parts = LINE.matcher(line);
        if (!parts.matches()) {
            throw new IllegalArgumentException("not a member: " + line);
        }
        return new MemberSignature(
                List.of(parts.group(1).split(" ")),
                parts.group(2),
                parts.group(3) == null ? parts.group(2) : parts.group(3),
                parts.group(4) == null ? List.of() : List.of(parts.group(4).split(", ")));
    }

    String line() {
        return String.join(" ", modifiers)
                + " "
                + erased
                + (generic.equals(erased) ? "" : " as " + generic)
                + (exceptions.isEmpty() ? "" : " throws " + String.join(", ", exceptions));
    }

    boolean is(String modifier) {
        return modifiers.contains(modifier);
    }

    boolean isField() {
        return !erased.endsWith(")");
    }

    boolean isConstructor() {
        return erased.startsWith("new(");
    }
}
