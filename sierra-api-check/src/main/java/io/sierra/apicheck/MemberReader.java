package io.sierra.apicheck;

import java.lang.classfile.AccessFlags;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodSignature;
import java.lang.classfile.Signature;
import java.lang.classfile.attribute.SignatureAttribute;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.List;

/** Reads the members that one class file declares. */
record MemberReader(ClassFileLocator classes, ClassModel owner, TypePrinter printer) {
    List<MemberSignature> read() {
        List<MemberSignature> members = new ArrayList<>();
        owner.fields().forEach(field -> members.add(field(field)));
        owner.methods().forEach(method -> members.add(method(method)));
        return members;
    }

    private MemberSignature field(FieldModel field) {
        Signature erased = Signature.of(field.fieldTypeSymbol());
        Signature generic =
                field.findAttribute(Attributes.signature())
                        .map(SignatureAttribute::asTypeSignature)
                        .orElse(erased);
        String name = " " + field.fieldName().stringValue();
        return new MemberSignature(
                modifiers(field, field.flags()),
                printer.type(erased) + name,
                printer.type(generic) + name,
                List.of());
    }

    private MemberSignature method(MethodModel method) {
        String name = method.methodName().stringValue();
        List<String> modifiers = modifiers(method, method.flags());
        // A constructor of an abstract class cannot be called with new, and an annotation element
        // with a default value need not be given.
        boolean isAbstract =
                name.equals("<init>")
                        ? owner.flags().has(AccessFlag.ABSTRACT)
                        : method.flags().has(AccessFlag.ABSTRACT)
                                && method.findAttribute(Attributes.annotationDefault()).isEmpty();
        if (isAbstract) {
            modifiers.add("abstract");
        }
        if (method.flags().has(AccessFlag.VARARGS)) {
            modifiers.add("varargs");
        }
        MethodSignature erased = MethodSignature.of(method.methodTypeSymbol());
        MethodSignature generic =
                method.findAttribute(Attributes.signature())
                        .map(SignatureAttribute::asMethodSignature)
                        .orElse(erased);
        return new MemberSignature(
                modifiers, print(name, erased), print(name, generic), checkedExceptions(method));
    }

    private String print(String name, MethodSignature signature) {
        TypePrinter scope = printer.declare(signature.typeParameters(), "M");
        String head = name.equals("<init>") ? "new" : scope.type(signature.result()) + " " + name;
        return (scope.typeParameters(signature.typeParameters())
                        + " "
                        + head
                        + scope.parameters(signature.arguments()))
                .strip();
    }

    private List<String> checkedExceptions(MethodModel method) {
        return method.findAttribute(Attributes.exceptions()).stream()
                .flatMap(attribute -> attribute.exceptions().stream())
                .map(ClassFileLocator::nameOf)
                .filter(name -> !classes.isSubclass(name, "java.lang.RuntimeException"))
                .filter(name -> !classes.isSubclass(name, "java.lang.Error"))
                .sorted()
                .toList();
    }

    private static List<String> modifiers(AttributedElement member, AccessFlags flags) {
        List<String> modifiers = new ArrayList<>();
        addIf(flags.has(AccessFlag.PUBLIC), "public", modifiers);
        addIf(flags.has(AccessFlag.PROTECTED), "protected", modifiers);
        addIf(flags.has(AccessFlag.STATIC), "static", modifiers);
        addIf(flags.has(AccessFlag.FINAL), "final", modifiers);
        addIf(flags.has(AccessFlag.SYNTHETIC), "synthetic", modifiers);
        addIf(ClassFileLocator.isMarkedInternal(member), "internal", modifiers);
        return modifiers;
    }

    private static void addIf(boolean condition, String modifier, List<String> modifiers) {
        if (condition) {
            modifiers.add(modifier);
        }
    }
}
