package io.sierra.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.ReleaseBuilder;
import io.sierra.testing.SystemTest;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.cmp.JarArchiveComparatorOptions.ClassPathMode;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiConstructor;
import japicmp.model.JApiField;
import japicmp.model.JApiImplementedInterface;
import japicmp.model.JApiMethod;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import javassist.CannotCompileException;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.CtMember;
import org.junit.jupiter.api.Test;

/**
 * Has japicmp compare the documented types with those of the previous release, for source and
 * binary compatibility. Needs {@code -Psystem}, which puts all libraries on the class path.
 */
@SystemTest
class DocumentedApiTest {
    private static final Path DOCUMENTED = Path.of("api/documented.txt");
    private static final Path ACCEPTED = Path.of("api/accepted-breaks.txt");

    private final DocumentedApi api;
    private final Set<String> breaks = new TreeSet<>();

    /** The stable types and members that exist in either release. */
    private final Set<String> compared = new TreeSet<>();

    DocumentedApiTest() throws IOException {
        api = DocumentedApi.read(DOCUMENTED);
    }

    @Test
    void documentedApi_hasOnlyTheAcceptedBreaks() throws Exception {
        compareWithPreviousRelease().forEach(this::checkType);

        assertThat(listedNames())
                .filteredOn(name -> !compared.contains(name))
                .as("entries of %s that exist in neither release", DOCUMENTED)
                .isEmpty();
        List<String> accepted = acceptedBreaks();
        List<String> unlisted = breaks.stream().filter(line -> !accepted.contains(line)).toList();
        assertThat(unlisted)
                .withFailMessage(
                        "These changes break the documented API. Revert them, or list them in"
                                + " %s:%n%s",
                        ACCEPTED.toAbsolutePath(), String.join("\n", unlisted))
                .isEmpty();
        assertThat(accepted)
                .filteredOn(line -> !breaks.contains(line))
                .as("entries of %s that match no break", ACCEPTED)
                .isEmpty();
    }

    private List<String> listedNames() {
        List<String> names = new ArrayList<>(api.members().keySet());
        api.members()
                .forEach((type, members) ->
                        members.forEach(member -> names.add(type + "#" + member)));
        return names;
    }

    private static List<String> acceptedBreaks() throws IOException {
        List<String> entries = DocumentedApi.entriesOf(ACCEPTED);
        assertThat(entries)
                .filteredOn(entry -> !entry.matches(".+ because \\S.*"))
                .as("entries of %s without a reason", ACCEPTED)
                .isEmpty();
        return entries.stream().map(entry -> entry.split(" because ", 2)[0]).toList();
    }

    private void checkType(JApiClass type) {
        String name = type.getFullyQualifiedName();
        check(name, type);
        check(name, type.getSuperclass());
        for (JApiImplementedInterface implemented : type.getInterfaces()) {
            if (api.includesType(implemented.getFullyQualifiedName())) {
                check(name + " implements " + implemented.getFullyQualifiedName(), implemented);
            }
        }
        for (JApiMethod method : type.getMethods()) {
            Optional<? extends CtMember> member = method.getOldMethod().or(method::getNewMethod);
            checkMember(name, DocumentedApi.nameOf(method), member.orElseThrow(), method);
        }
        for (JApiConstructor constructor : type.getConstructors()) {
            Optional<? extends CtMember> member =
                    constructor.getOldConstructor().or(constructor::getNewConstructor);
            checkMember(name, DocumentedApi.nameOf(constructor), member.orElseThrow(), constructor);
        }
        for (JApiField field : type.getFields()) {
            Optional<? extends CtMember> member =
                    field.getOldFieldOptional().or(field::getNewFieldOptional);
            checkMember(name, field.getName(), member.orElseThrow(), field);
        }
    }

    private void checkMember(String type, String name, CtMember member, JApiCompatibility changes) {
        if (api.includesMember(type, name, member)) {
            check(type + "#" + name, changes);
        }
    }

    private void check(String name, JApiCompatibility element) {
        compared.add(name);
        element.getCompatibilityChanges().stream()
                .filter(change -> !change.isBinaryCompatible() || !change.isSourceCompatible())
                .map(change -> change.getType().name())
                // japicmp repeats the changes of inherited members, stable or not, on the type.
                .filter(change -> name.contains("#") || !change.matches("(METHOD|FIELD)_.*"))
                .forEach(change -> breaks.add(name + ": " + change));
    }

    private List<JApiClass> compareWithPreviousRelease() throws Exception {
        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        options.setClassPathMode(ClassPathMode.TWO_SEPARATE_CLASSPATHS);
        options.setOldClassPath(previousClassPath());
        options.setNewClassPath(
                List.of(System.getProperty("java.class.path").split(File.pathSeparator)));
        // The class paths lack Spring, Kafka Connect and Testcontainers.
        options.getIgnoreMissingClasses().setIgnoreAllMissingClasses(true);
        JarArchiveComparator japicmp = new JarArchiveComparator(options);
        return japicmp.compare(
                documentedTypesIn(japicmp.getOldClassPool(), "previous"),
                documentedTypesIn(japicmp.getNewClassPool(), "current"));
    }

    private static List<String> previousClassPath() throws IOException, InterruptedException {
        Path release = ReleaseBuilder.build(Path.of(".."), ReleaseBuilder.PREVIOUS);
        try (Stream<Path> modules = Files.list(release)) {
            return modules.map(module -> module.resolve("target/unchecked/classes"))
                    .filter(Files::isDirectory)
                    .map(Path::toString)
                    .toList();
        }
    }

    private JApiCmpArchive documentedTypesIn(ClassPool classes, String version)
            throws IOException, CannotCompileException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ZipOutputStream jar = new ZipOutputStream(bytes)) {
            for (String name : api.members().keySet()) {
                CtClass type = classes.getOrNull(name);
                if (type != null) {
                    jar.putNextEntry(new ZipEntry(name.replace('.', '/') + ".class"));
                    jar.write(type.toBytecode());
                    type.detach(); // japicmp loads the type again, from the jar
                }
            }
        }
        return new JApiCmpArchive(bytes.toByteArray(), version, version + ".jar");
    }
}
