package io.sierra.apicheck;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.attribute.InnerClassInfo;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds class files by binary name: first in the added directories, then on the class path. */
final class ClassFileLocator {
    private static final String INTERNAL = "Lio/sierra/protocol/internal/Internal;";

    private final Map<String, Optional<ClassModel>> classes = new HashMap<>();

    /** Adds the class files below a directory and returns them. */
    List<ClassModel> add(Path directory) throws IOException {
        List<ClassModel> added = new ArrayList<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(path -> path.toString().endsWith(".class")).toList()) {
                ClassModel type = ClassFile.of().parse(file);
                classes.put(nameOf(type.thisClass()), Optional.of(type));
                added.add(type);
            }
        }
        return added;
    }

    /** Finds a class file; empty if it belongs to an optional dependency that is absent. */
    Optional<ClassModel> find(String name) {
        return classes.computeIfAbsent(name, ClassFileLocator::load);
    }

    /** Returns true if the type is accessible to applications and not internal. */
    boolean isApi(ClassModel type) {
        int flags = flagsOf(type);
        if (mentionsInternalPackage(nameOf(type.thisClass()))
                || isMarkedInternal(type)
                || !(Modifier.isPublic(flags) || Modifier.isProtected(flags))) {
            return false;
        }
        return nesting(type)
                .map(nested -> nested.outerClass().flatMap(outer -> find(nameOf(outer))))
                .map(outer -> outer.filter(this::isApi).isPresent())
                .orElse(true);
    }

    /** Returns true if the named class is, or extends, the class {@code ancestor}. */
    boolean isSubclass(String name, String ancestor) {
        return name.equals(ancestor)
                || find(name)
                        .flatMap(ClassModel::superclass)
                        .filter(parent -> isSubclass(nameOf(parent), ancestor))
                        .isPresent();
    }

    static boolean isMarkedInternal(AttributedElement declaration) {
        return declaration.findAttribute(Attributes.runtimeInvisibleAnnotations()).stream()
                .flatMap(attribute -> attribute.annotations().stream())
                .anyMatch(annotation -> annotation.className().equalsString(INTERNAL));
    }

    static boolean mentionsInternalPackage(String signature) {
        return signature.contains(".internal.");
    }

    static String nameOf(ClassEntry type) {
        return type.asInternalName().replace('/', '.');
    }

    /** Returns the modifiers as declared; a nested class has them in {@code InnerClasses}. */
    static int flagsOf(ClassModel type) {
        return nesting(type)
                .map(InnerClassInfo::flagsMask)
                .orElseGet(() -> type.flags().flagsMask() | Modifier.STATIC);
    }

    private static Optional<InnerClassInfo> nesting(ClassModel type) {
        return type.findAttribute(Attributes.innerClasses()).stream()
                .flatMap(attribute -> attribute.classes().stream())
                .filter(nested -> nested.innerClass().equals(type.thisClass()))
                .findFirst();
    }

    private static Optional<ClassModel> load(String name) {
        String file = name.replace('.', '/') + ".class";
        try (InputStream in = ClassLoader.getSystemResourceAsStream(file)) {
            return in == null
                    ? Optional.empty()
                    : Optional.of(ClassFile.of().parse(in.readAllBytes()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
