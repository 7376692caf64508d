package io.sierra.apicheck;

import static io.sierra.apicheck.CompiledType.EXTENSIBLE;
import static io.sierra.apicheck.CompiledType.REQUIRES;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The compatibility rules, applied to one type.
 *
 * @param listed the lines of the type in its signature file; empty for a new type
 */
record CompatibilityChecker(
        ClassFileLocator classes, String name, Set<String> listed, CompiledType compiled) {
    List<BreakingChange> breaks() {
        List<BreakingChange> breaks = new ArrayList<>();
        for (String line : listed) {
            problemWith(line)
                    .ifPresent(problem -> breaks.add(new BreakingChange(name, line, problem)));
        }
        for (String line : compiled.lines()) {
            if (isNewRequirement(line)) {
                breaks.add(
                        new BreakingChange(
                                name,
                                line,
                                "existing implementations lack this abstract method; give it a"
                                        + " default implementation"));
            }
        }
        return breaks;
    }

    /** Returns the lines that the signature file lacks. Adding them cannot hide a break. */
    List<String> additions() {
        return compiled.lines().stream()
                .filter(line -> !listed.contains(line) && !isNewRequirement(line))
                .toList();
    }

    private boolean isNewRequirement(String line) {
        return line.startsWith(REQUIRES) && wasExtensible() && !listed.contains(line);
    }

    private boolean wasExtensible() {
        return listed.contains(EXTENSIBLE);
    }

    private Optional<String> problemWith(String line) {
        if (MemberSignature.isMember(line)) {
            MemberSignature before = MemberSignature.parse(line);
            return compiled.member(before.erased())
                    .map(now -> problemWith(before, now))
                    .orElse(Optional.of("removed, or its parameter or result types changed"));
        }
        if (line.startsWith(REQUIRES) || compiled.satisfies(line)) {
            return Optional.empty();
        }
        return Optional.of(
                switch (line.split(" ", 2)[0]) {
                    case "is" -> "the kind, visibility or type parameters of the type changed";
                    case "extends" -> "no longer a supertype";
                    case "components" -> "the components changed, which breaks record patterns";
                    case EXTENSIBLE -> "now final, sealed or without an accessible constructor";
                    default -> "not a valid line of a signature file";
                });
    }

    private Optional<String> problemWith(MemberSignature before, MemberSignature now) {
        if (now.is("internal")) {
            return Optional.of("released, so it cannot be @Internal");
        }
        if (!now.is("public") && (before.is("public") || !now.is("protected"))) {
            return Optional.of("less visible than before");
        }
        if (before.is("static") != now.is("static")) {
            return Optional.of(now.is("static") ? "now static" : "no longer static");
        }
        if (now.is("final") && !before.is("final") && (before.isField() || wasExtensible())) {
            return Optional.of("now final");
        }
        if (now.is("abstract")
                && !before.is("abstract")
                && (before.isConstructor() ? before.is("public") : wasExtensible())) {
            return Optional.of(
                    before.isConstructor() ? "the class is now abstract" : "now abstract");
        }
        if (now.is("synthetic")) {
            // A bridge method serves callers, but the source of an override no longer compiles.
            return wasExtensible() ? Optional.of("its result type changed") : Optional.empty();
        }
        if (before.is("varargs") && !now.is("varargs")) {
            return Optional.of("no longer takes a variable number of arguments");
        }
        if (!before.generic().equals(now.generic())) {
            return Optional.of("the generic signature is now " + now.generic());
        }
        return firstNotCovered(now.exceptions(), before.exceptions())
                .map(added -> "now throws the checked exception " + added)
                .or(() ->
                        firstNotCovered(before.exceptions(), now.exceptions())
                                .map(lost -> "no longer declares " + lost));
    }

    private Optional<String> firstNotCovered(List<String> exceptions, List<String> declared) {
        return exceptions.stream()
                .filter(it -> declared.stream().noneMatch(other -> classes.isSubclass(it, other)))
                .findFirst();
    }
}
