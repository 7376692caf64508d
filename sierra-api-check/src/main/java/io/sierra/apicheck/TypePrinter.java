package io.sierra.apicheck;

import static java.util.stream.Collectors.joining;

import java.lang.classfile.Signature;
import java.lang.classfile.Signature.ArrayTypeSig;
import java.lang.classfile.Signature.BaseTypeSig;
import java.lang.classfile.Signature.ClassTypeSig;
import java.lang.classfile.Signature.TypeArg;
import java.lang.classfile.Signature.TypeParam;
import java.lang.classfile.Signature.TypeVarSig;
import java.lang.constant.ClassDesc;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Prints types in Java syntax. Type variables are named by position, so renaming one does not
 * change a signature.
 *
 * @param variables the text to print for each type variable in scope
 */
record TypePrinter(Map<String, String> variables) {
    static final TypePrinter EMPTY = new TypePrinter(Map.of());

    /** Returns a copy that prints these type parameters as prefix1, prefix2 and so on. */
    TypePrinter declare(List<TypeParam> parameters, String prefix) {
        Map<String, String> all = new HashMap<>(variables);
        for (int i = 0; i < parameters.size(); i++) {
            all.put(parameters.get(i).identifier(), prefix + (i + 1));
        }
        return new TypePrinter(all);
    }

    /** Returns the printer for a supertype's members, with its type arguments substituted. */
    TypePrinter bind(List<TypeParam> parameters, List<TypeArg> arguments) {
        Map<String, String> bound = new HashMap<>();
        for (int i = 0; i < Math.min(parameters.size(), arguments.size()); i++) {
            bound.put(parameters.get(i).identifier(), argument(arguments.get(i)));
        }
        return new TypePrinter(bound);
    }

    String type(Signature type) {
        return switch (type) {
            case BaseTypeSig base -> ClassDesc.ofDescriptor(base.signatureString()).displayName();
            case ArrayTypeSig array -> type(array.componentSignature()) + "[]";
            case TypeVarSig variable ->
                    variables.getOrDefault(variable.identifier(), variable.identifier());
            case ClassTypeSig named ->
                    named.outerType().map(outer -> type(outer) + "$").orElse("")
                            + named.className().replace('/', '.')
                            + inAngleBrackets(named.typeArgs().stream().map(this::argument));
        };
    }

    String parameters(List<Signature> types) {
        return types.stream().map(this::type).collect(joining(", ", "(", ")"));
    }

    String typeParameters(List<TypeParam> parameters) {
        return inAngleBrackets(parameters.stream().map(this::typeParameter));
    }

    private String typeParameter(TypeParam parameter) {
        String bounds =
                Stream.concat(parameter.classBound().stream(), parameter.interfaceBounds().stream())
                        .map(this::type)
                        .collect(joining(" & "));
        String name = type(TypeVarSig.of(parameter.identifier()));
        return bounds.equals("java.lang.Object") ? name : name + " extends " + bounds;
    }

    private String argument(TypeArg argument) {
        if (!(argument instanceof TypeArg.Bounded bounded)) {
            return "?";
        }
        String bound = type(bounded.boundType());
        return switch (bounded.wildcardIndicator()) {
            case NONE -> bound;
            case EXTENDS -> "? extends " + bound;
            case SUPER -> "? super " + bound;
        };
    }

    private static String inAngleBrackets(Stream<String> parts) {
        String text = parts.collect(joining(", "));
        return text.isEmpty() ? "" : "<" + text + ">";
    }
}
