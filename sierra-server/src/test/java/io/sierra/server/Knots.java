package io.sierra.server;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Files that reach each other by their dependencies, and so have to be understood together. Found
 * by Tarjan's algorithm for strongly connected components.
 */
final class Knots {
    private final Map<String, SortedSet<String>> dependencies = new TreeMap<>();
    private final Map<String, Integer> order = new HashMap<>();
    private final Map<String, Integer> earliest = new HashMap<>();
    private final Deque<String> open = new ArrayDeque<>();
    private final List<SortedSet<String>> knots = new ArrayList<>();

    private Knots(Iterable<JavaClass> classes) {
        for (JavaClass type : classes) {
            dependenciesOf(fileOf(type));
        }
        for (JavaClass type : classes) {
            for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
                String target = fileOf(dependency.getTargetClass());
                if (dependencies.containsKey(target) && !isFromDeprecatedMethod(dependency)) {
                    dependenciesOf(fileOf(type)).add(target);
                }
            }
        }
    }

    /** The knots of these classes, each with the names of its files. */
    static List<SortedSet<String>> of(Iterable<JavaClass> classes) {
        Knots search = new Knots(classes);
        for (String file : search.dependencies.keySet()) {
            if (!search.order.containsKey(file)) {
                search.visit(file);
            }
        }
        return search.knots;
    }

    /** Returns true if the dependency belongs to a method that is kept only for compatibility. */
    static boolean isFromDeprecatedMethod(Dependency dependency) {
        return dependency.getOriginClass().getMethods().stream()
                .filter(method -> method.isAnnotatedWith(Deprecated.class))
                .anyMatch(
                        method -> dependency.getDescription().startsWith(method.getDescription()));
    }

    private void visit(String file) {
        int place = order.size();
        order.put(file, place);
        earliest.put(file, place);
        open.push(file);
        for (String target : dependenciesOf(file)) {
            if (!order.containsKey(target)) {
                visit(target);
                earliest.merge(file, earliest.get(target), Math::min);
            } else if (open.contains(target)) {
                earliest.merge(file, order.get(target), Math::min);
            }
        }
        if (earliest.get(file) == place) {
            SortedSet<String> knot = new TreeSet<>();
            while (!knot.contains(file)) {
                knot.add(open.pop());
            }
            knots.add(knot);
        }
    }

    private SortedSet<String> dependenciesOf(String file) {
        return dependencies.computeIfAbsent(file, _ -> new TreeSet<>());
    }

    private static String fileOf(JavaClass type) {
        String name = type.getBaseComponentType().getName();
        int inner = name.indexOf('$');
        return inner < 0 ? name : name.substring(0, inner);
    }
}
