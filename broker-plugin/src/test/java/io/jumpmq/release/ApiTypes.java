package io.jumpmq.release;

import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Defines the public Java API: the public types of exchange-core, {@code io.jumpmq.plugin} and {@code io.jumpmq.junit},
 * {@code JumpMq} and the exception that it throws, and every type that their public and protected signatures name,
 * transitively.
 */
final class ApiTypes {
    /** Packages whose public types all belong to the API. */
    private static final Pattern PACKAGES = Pattern.compile("io\\.jumpmq\\.(ring|plugin|junit)\\..*");

    private static final Pattern ENTRY_POINTS = Pattern.compile("io\\.jumpmq\\.(app\\.JumpMq|value\\.AmqpException)");
    private static final Pattern NAME = Pattern.compile("io\\.jumpmq\\.[\\w$]+(\\.[\\w$]+)*");

    private ApiTypes() {}

    /** Returns the names of the API types of a build that has these classes. */
    static SortedSet<String> of(Collection<String> classes, ClassLoader loader) throws ClassNotFoundException {
        return reachable(
                classes.stream()
                        .filter(PACKAGES.asMatchPredicate().or(ENTRY_POINTS.asMatchPredicate()))
                        .toList(),
                loader);
    }

    /** Returns the public types among {@code roots}, and every type that their signatures expose, transitively. */
    static SortedSet<String> reachable(List<String> roots, ClassLoader loader) throws ClassNotFoundException {
        Deque<String> pending = new ArrayDeque<>();
        for (String root : roots) {
            if (isVisible(loader.loadClass(root).getModifiers())) {
                pending.add(root);
            }
        }
        SortedSet<String> found = new TreeSet<>();
        while (!pending.isEmpty()) {
            String name = pending.pop();
            if (found.add(name)) {
                NAME.matcher(signatures(loader.loadClass(name)))
                        .results()
                        .map(MatchResult::group)
                        .forEach(pending::add);
            }
        }
        return found;
    }

    private static String signatures(Class<?> type) {
        Stream<Object> head =
                Stream.of(type.toGenericString(), type.getGenericSuperclass(), List.of(type.getGenericInterfaces()));
        Stream<String> nested = Stream.of(type.getDeclaredClasses())
                .filter(inner -> isVisible(inner.getModifiers()))
                .map(Class::getName);
        Stream<String> members = Stream.<Member[]>of(
                        type.getDeclaredConstructors(), type.getDeclaredMethods(), type.getDeclaredFields())
                .flatMap(Stream::of)
                .filter(member -> isVisible(member.getModifiers()))
                .map(ApiTypes::signature);
        return Stream.of(head, nested, members)
                .flatMap(part -> part.map(String::valueOf))
                .collect(Collectors.joining(" "));
    }

    /**
     * A member's signature with generic arguments, bounds and declared exceptions, but without the member's own name.
     */
    private static String signature(Member member) {
        String text = member instanceof Field field ? field.toGenericString() : ((Executable) member).toGenericString();
        return text.replace(member.getDeclaringClass().getName() + "." + member.getName(), "");
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }
}
