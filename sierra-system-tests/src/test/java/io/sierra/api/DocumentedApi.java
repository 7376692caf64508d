package io.sierra.api;

import static java.util.stream.Collectors.joining;

import japicmp.model.JApiBehavior;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javassist.CtMember;
import javassist.Modifier;

/**
 * The list of stable types and members.
 *
 * @param members the listed members of each type, which are none if the whole type is stable
 */
record DocumentedApi(Map<String, List<String>> members) {
    private static final Pattern SIERRA_TYPE = Pattern.compile("L(io/sierra/[^;]+);");

    static DocumentedApi read(Path file) throws IOException {
        Map<String, List<String>> members = new LinkedHashMap<>();
        String type = "";
        for (String line : entriesOf(file)) {
            if (line.startsWith(" ")) {
                members.computeIfAbsent(type, _ -> new ArrayList<>()).add(line.strip());
            } else {
                type = line;
                members.put(type, new ArrayList<>());
            }
        }
        return new DocumentedApi(members);
    }

    /** Returns the lines that are neither blank nor comments. */
    static List<String> entriesOf(Path file) throws IOException {
        return Files.readAllLines(file).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }

    /** Returns the name of a method or constructor in the list, such as {@code open(Path)}. */
    static String nameOf(JApiBehavior behavior) {
        return behavior.getParameters().stream()
                .map(parameter -> parameter.getType().replaceFirst(".*\\.", ""))
                .collect(joining(", ", behavior.getName().replaceFirst(".*\\.", "") + "(", ")"));
    }

    /** Whether applications may use this type, which is documented or belongs to a library. */
    boolean includesType(String type) {
        return members.containsKey(type) || !type.startsWith("io.sierra.");
    }

    boolean includesWholeType(String type) {
        return List.of().equals(members.get(type));
    }

    boolean includesMember(String type, String name, CtMember member) {
        if (!includesWholeType(type)) {
            return members.getOrDefault(type, List.of()).contains(name);
        }
        return (Modifier.isPublic(member.getModifiers())
                        || Modifier.isProtected(member.getModifiers()))
                && !member.hasAnnotation(Deprecated.class)
                && SIERRA_TYPE
                        .matcher(member.getSignature())
                        .results()
                        .allMatch(match -> includesType(match.group(1).replace('/', '.')));
    }
}
