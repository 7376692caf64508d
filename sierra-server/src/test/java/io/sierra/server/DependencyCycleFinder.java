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
 * Finds the groups of source files that depend on each other in a cycle, using Tarjan's algorithm
 * for strongly connected components.
 */
final class DependencyCycleFinder {
    private final Map<String, SortedSet<String>> dependencies = new TreeMap<>();
    private final Map<String, Integer> order = new HashMap<>();
    private final Map<String, Integer> lowLink = new HashMap<>();
    private final Deque<String> stack = new ArrayDeque<>();
    private final List<SortedSet<String>> components = new ArrayList<>();

    private DependencyCycleFinder(Iterable<JavaClass> classes) {
        for (JavaClass type : classes) {
            dependenciesOf(fileOf(type));
        }
        for (JavaClass type : classes) {
            for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
                String target = fileOf(dependency.getTargetClass());
                if (dependencies.containsKey(target)) {
                    dependenciesOf(fileOf(type)).add(target);
                }
            }
        }
    }

    /** Returns the strongly connected components, each as a set of top-level class names. */
    static List<SortedSet<String>> of(Iterable<JavaClass> classes) {
        DependencyCycleFinder search = new DependencyCycleFinder(classes);
        for (String file : search.dependencies.keySet()) {
            if (!search.order.containsKey(file)) {
                search.visit(file);
            }
        }
        return search.components;
    }

    private void visit(String file) {
        int index = order.size();
        order.put(file, index);
        lowLink.put(file, index);
        stack.push(file);
        for (String target : dependenciesOf(file)) {
            if (!order.containsKey(target)) {
                visit(target);
                lowLink.merge(file, lowLink.get(target), Math::min);
            } else if (stack.contains(target)) {
                lowLink.merge(file, order.get(target), Math::min);
            }
        }
        if (lowLink.get(file) == index) {
            SortedSet<String> component = new TreeSet<>();
            while (!component.contains(file)) {
                component.add(stack.pop());
            }
            components.add(component);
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
