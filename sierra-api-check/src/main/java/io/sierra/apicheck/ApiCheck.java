package io.sierra.apicheck;

import java.io.IOException;
import java.lang.classfile.ClassModel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Checks every module that has a signature file in {@code sierra-api-check/api}. */
final class ApiCheck {
    static final String EMBEDDING_PAGE = "docs/java/embedding.md";

    private static final String BREAKS =
            """
            These changes break applications that use the public API. Restore each declaration, \
            if necessary as a deprecated forwarder. If that is impossible, copy its line to \
            sierra-api-check/accepted-breaks.txt with a reason, and describe it in CHANGELOG.md.\
            """;
    private static final String UNLISTED =
            """
            This public API is not listed in sierra-api-check/api. If it is not meant for \
            applications, make it package-private, move it to an 'internal' package or annotate \
            it with @Internal. Otherwise run './mvnw -Dquick -Pupdate-api compile' and commit \
            the result.\
            """;
    private static final String REFUSED =
            """
            The server and the storage engine accept no new public API, except for types that \
            docs/java/embedding.md names and members of the engine's public types. Make each \
            declaration package-private, move it to an 'internal' package or annotate it with \
            @Internal.\
            """;
    private static final String STALE =
            "These lines of sierra-api-check/accepted-breaks.txt match no break. Delete them.";

    private final ClassFileLocator classes = new ClassFileLocator();
    private final List<BreakingChange> breaks = new ArrayList<>();
    private final List<String> unlisted = new ArrayList<>();
    private final List<String> refused = new ArrayList<>();
    private final boolean isUpdate;
    private final String embeddingPage;

    private ApiCheck(boolean isUpdate, String embeddingPage) {
        this.isUpdate = isUpdate;
        this.embeddingPage = embeddingPage;
    }

    /** Takes {@code check} or {@code update}, the project root and the class directory. */
    public static void main(String[] arguments) {
        String report;
        try {
            report = run(Path.of(arguments[1]), arguments[2], arguments[0].equals("update"));
        } catch (IOException e) {
            report = e.toString();
        }
        System.out.print(report);
        System.exit(report.isEmpty() ? 0 : 1);
    }

    /**
     * Returns a report of all problems, or an empty string if there are none.
     *
     * @param classDirectory where each module has its class files, relative to the module
     * @param isUpdate whether to add unlisted API to the signature files instead of reporting it
     */
    static String run(Path root, String classDirectory, boolean isUpdate) throws IOException {
        Path home = root.resolve("sierra-api-check");
        ApiCheck check = new ApiCheck(isUpdate, Files.readString(root.resolve(EMBEDDING_PAGE)));
        Map<Path, List<ClassModel>> modules = new TreeMap<>();
        try (Stream<Path> files = Files.list(home.resolve("api"))) {
            for (Path file : files.filter(path -> path.toString().endsWith(".txt")).toList()) {
                String module = file.getFileName().toString().replace(".txt", "");
                modules.put(file, check.classes.add(root.resolve(module, classDirectory)));
            }
        }
        for (Map.Entry<Path, List<ClassModel>> module : modules.entrySet()) {
            check.compare(new SignatureFile(module.getKey()), module.getValue());
        }
        return check.report(
                AcceptedBreaksReader.read(home.resolve(AcceptedBreaksReader.FILE_NAME)));
    }

    private void compare(SignatureFile file, List<ClassModel> module) throws IOException {
        Map<String, CompiledType> types = new TreeMap<>();
        for (ClassModel type : module) {
            if (classes.isApi(type)) {
                types.put(
                        ClassFileLocator.nameOf(type.thisClass()), new CompiledType(classes, type));
            }
        }
        for (String name : file.typeNames()) {
            if (!types.containsKey(name)) {
                breaks.add(
                        new BreakingChange(
                                name,
                                "removed",
                                "not a public type of its module any more, or @Internal"));
            }
        }
        types.forEach((name, type) -> compare(file, name, type));
        if (isUpdate) {
            file.write();
        }
    }

    private void compare(SignatureFile file, String name, CompiledType type) {
        CompatibilityChecker compatibility =
                new CompatibilityChecker(classes, name, file.linesOf(name), type);
        breaks.addAll(compatibility.breaks());
        boolean mayAdd = acceptsAdditions(file, name);
        List<String> reported = mayAdd ? unlisted : refused;
        if (isUpdate && mayAdd) {
            file.add(name, compatibility.additions());
        } else if (file.linesOf(name).isEmpty()) {
            reported.add(name);
        } else {
            compatibility.additions().forEach(line -> reported.add(name + ": " + line));
        }
    }

    private boolean acceptsAdditions(SignatureFile file, String typeName) {
        if (!file.linesOf(typeName).isEmpty()) {
            return !file.isFrozen();
        }
        String shortName = typeName.substring(typeName.lastIndexOf('.') + 1).replace('$', '.');
        return !file.isServerOrEngine() || embeddingPage.contains("`" + shortName + "`");
    }

    private String report(Set<String> accepted) {
        List<String> rejected =
                breaks.stream()
                        .filter(found -> !accepted.contains(found.id()))
                        .map(found -> found.id() + "\n      " + found.problem())
                        .toList();
        List<String> ids = breaks.stream().map(BreakingChange::id).toList();
        List<String> stale = accepted.stream().filter(id -> !ids.contains(id)).toList();
        return section(BREAKS, rejected)
                + section(UNLISTED, unlisted)
                + section(REFUSED, refused)
                + section(STALE, stale);
    }

    private static String section(String advice, List<String> items) {
        return items.isEmpty() ? "" : advice + "\n  " + String.join("\n  ", items) + "\n";
    }
}
