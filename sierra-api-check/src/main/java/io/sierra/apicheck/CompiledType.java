package io.sierra.apicheck;

import static java.util.stream.Collectors.joining;

import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassSignature;
import java.lang.classfile.Signature;
import java.lang.classfile.Signature.ClassTypeSig;
import java.lang.classfile.attribute.RecordComponentInfo;
import java.lang.classfile.attribute.SignatureAttribute;
import java.lang.constant.ConstantDescs;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The API of a compiled type, including the members and supertypes that it inherits. */
final class CompiledType {
    static final String EXTENSIBLE = "extensible";
    static final String REQUIRES = "requires ";

    /** Every type has these methods, so signature files omit them. */
    private static final Set<String> OBJECT_METHODS =
            Set.of(
                    "boolean equals(java.lang.Object)",
                    "int hashCode()",
                    "java.lang.String toString()");

    /**
     * The type itself or one of its supertypes.
     *
     * @param isMerged whether its members are listed as the type's own, because it is the type or a
     *     supertype that has no entry in a signature file
     */
    private record Ancestor(ClassModel model, TypePrinter printer, boolean isMerged) {}

    private final ClassFileLocator classes;
    private final ClassModel model;
    private final Set<String> lines = new TreeSet<>();
    private final Set<String> impliedLines = new HashSet<>();
    private final Map<String, MemberSignature> members = new HashMap<>();
    private final Set<String> ownMembers = new HashSet<>();

    CompiledType(ClassFileLocator classes, ClassModel model) {
        this.classes = classes;
        this.model = model;
        TypePrinter printer = TypePrinter.EMPTY.declare(signatureOf(model).typeParameters(), "T");
        List<Ancestor> ancestors = new ArrayList<>();
        collect(new Ancestor(model, printer, true), ancestors);
        // As in the JVM, a method of any superclass takes precedence over an interface's.
        ancestors.sort(Comparator.comparing(it -> it.model() != model && isInterface(it.model())));
        ancestors.forEach(this::addMembersOf);
        describeType(printer);
        describeMembers();
    }

    /** Returns the lines that describe this type in a signature file. */
    Set<String> lines() {
        return lines;
    }

    /** Returns true if the type still matches a type-level line of its signature file. */
    boolean satisfies(String line) {
        return lines.contains(line) || impliedLines.contains(line);
    }

    Optional<MemberSignature> member(String erased) {
        return Optional.ofNullable(members.get(erased));
    }

    /** Adds a type in front of all its supertypes. */
    private void collect(Ancestor type, List<Ancestor> ancestors) {
        ClassSignature signature = signatureOf(type.model());
        List<ClassTypeSig> supertypes = new ArrayList<>(signature.superinterfaceSignatures());
        if (type.model().superclass().isPresent()) {
            supertypes.add(signature.superclassSignature());
        }
        for (ClassTypeSig supertype : supertypes) {
            Optional<ClassModel> parent =
                    classes.find(TypePrinter.EMPTY.type(Signature.of(supertype.classDesc())));
            boolean isApi = parent.map(classes::isApi).orElse(true);
            if (isApi && !supertype.classDesc().equals(ConstantDescs.CD_Object)) {
                (type.isMerged() ? lines : impliedLines)
                        .add("extends " + type.printer().type(supertype));
            }
            if (parent.isPresent()) {
                TypePrinter printer =
                        type.printer()
                                .bind(
                                        signatureOf(parent.get()).typeParameters(),
                                        supertype.typeArgs());
                collect(new Ancestor(parent.get(), printer, type.isMerged() && !isApi), ancestors);
            }
        }
        if (ancestors.stream().noneMatch(known -> known.model() == type.model())) {
            ancestors.addFirst(type);
        }
    }

    private void addMembersOf(Ancestor ancestor) {
        for (MemberSignature member :
                new MemberReader(classes, ancestor.model(), ancestor.printer()).read()) {
            boolean isStaticInterfaceMethod =
                    isInterface(ancestor.model()) && member.is("static") && !member.isField();
            if (ancestor.model() != model && (member.isConstructor() || isStaticInterfaceMethod)) {
                continue;
            }
            MemberSignature nearer = members.get(member.erased());
            // javac copies the public methods of a package-private superclass as bridge methods.
            if (nearer == null
                    || (nearer.is("synthetic") && ancestor.isMerged() && !member.is("abstract"))) {
                members.put(member.erased(), member);
                if (ancestor.isMerged()) {
                    ownMembers.add(member.erased());
                }
            }
        }
    }

    private void describeType(TypePrinter printer) {
        int flags = ClassFileLocator.flagsOf(model);
        String declaration = kind() + printer.typeParameters(signatureOf(model).typeParameters());
        if (Modifier.isPublic(flags)) {
            lines.add("is " + declaration);
            impliedLines.add("is protected " + declaration);
            impliedLines.add("is " + kind()); // A type that became generic remains usable as raw.
        } else {
            lines.add("is protected " + declaration);
        }
        model.findAttribute(Attributes.record())
                .map(record ->
                        record.components().stream()
                                .map(component -> print(component, printer))
                                .collect(joining(", ", "components (", ")")))
                .ifPresent(lines::add);
    }

    private String kind() {
        if (isInterface(model)) {
            return model.flags().has(AccessFlag.ANNOTATION) ? "annotation" : "interface";
        }
        return Modifier.isStatic(ClassFileLocator.flagsOf(model)) ? "class" : "inner class";
    }

    private void describeMembers() {
        boolean isExtensible = isExtensible();
        if (isExtensible) {
            lines.add(EXTENSIBLE);
        }
        for (MemberSignature member : members.values()) {
            if (isExtensible && member.is("abstract") && !member.isConstructor()) {
                if (!OBJECT_METHODS.contains(member.erased()) || !isInterface(model)) {
                    lines.add(REQUIRES + member.erased());
                }
            }
            if (ownMembers.contains(member.erased())
                    && (member.is("public") || (member.is("protected") && isExtensible))
                    && !member.is("synthetic")
                    && !member.is("internal")
                    && !OBJECT_METHODS.contains(member.erased())
                    && !ClassFileLocator.mentionsInternalPackage(member.generic())) {
                lines.add(member.line());
            }
        }
    }

    /** Returns true if an application can extend or implement the type. */
    private boolean isExtensible() {
        if (model.flags().has(AccessFlag.FINAL)
                || model.findAttribute(Attributes.permittedSubclasses()).isPresent()) {
            return false;
        }
        return isInterface(model)
                || members.values().stream()
                        .filter(member -> member.isConstructor() && !member.is("internal"))
                        .anyMatch(member -> member.is("public") || member.is("protected"));
    }

    private static String print(RecordComponentInfo component, TypePrinter printer) {
        Signature type =
                component
                        .findAttribute(Attributes.signature())
                        .map(SignatureAttribute::asTypeSignature)
                        .orElseGet(() -> Signature.of(component.descriptorSymbol()));
        return printer.type(type) + " " + component.name().stringValue();
    }

    private static boolean isInterface(ClassModel type) {
        return type.flags().has(AccessFlag.INTERFACE);
    }

    private static ClassSignature signatureOf(ClassModel type) {
        return type.findAttribute(Attributes.signature())
                .map(SignatureAttribute::asClassSignature)
                .orElseGet(() -> erasedSignatureOf(type));
    }

    private static ClassSignature erasedSignatureOf(ClassModel type) {
        return ClassSignature.of(
                ClassTypeSig.of(
                        type.superclass().map(it -> it.asSymbol()).orElse(ConstantDescs.CD_Object)),
                type.interfaces().stream()
                        .map(it -> ClassTypeSig.of(it.asSymbol()))
                        .toArray(ClassTypeSig[]::new));
    }
}
