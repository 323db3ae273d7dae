package io.spg99.server.node;

import com.typesafe.config.Config;
import io.spg99.server.node.StatedBounds.Bound;
import io.spg99.server.node.StatedBounds.Kind;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/** Finds the classes of the product, and the fields of a message that can grow. */
final class MessageFields {

    /** Any other class counts as growing, unless it is ours, so that a new kind of field cannot escape. */
    private static final Set<Class<?>> FIXED = Set.of(
            Boolean.class,
            Integer.class,
            Long.class,
            Double.class,
            OptionalInt.class,
            Instant.class,
            Duration.class,
            ActorRef.class);

    private MessageFields() {}

    static List<Class<?>> productClasses() throws IOException, URISyntaxException, ClassNotFoundException {
        Path tests = Path.of(MessageFields.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        List<Class<?>> classes = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            Path path = Path.of(entry).toAbsolutePath();
            if (Files.isRegularFile(path)) {
                try (FileSystem jar = FileSystems.newFileSystem(path)) {
                    addClasses(jar.getPath("/"), classes);
                }
            } else if (!path.equals(tests)) {
                addClasses(path, classes);
            }
        }
        return classes;
    }

    private static void addClasses(Path root, List<Class<?>> classes) throws IOException, ClassNotFoundException {
        if (!Files.isDirectory(root.resolve("io/spg99"))) {
            return;
        }
        try (Stream<Path> files = Files.walk(root.resolve("io/spg99"))) {
            for (String file :
                    files.map(path -> root.relativize(path).toString()).sorted().toList()) {
                if (file.endsWith(".class") && !file.startsWith("io/spg99/test")) {
                    classes.add(Class.forName(
                            file.replace(".class", "").replace('/', '.'), false, MessageFields.class.getClassLoader()));
                }
            }
        }
    }

    /** Returns the classes that nodes send. It removes the rules about local classes from {@code bounds}. */
    static List<Class<?>> sent(List<Class<?>> classes, Map<String, Bound> bounds, Config config) {
        Set<String> bindings =
                config.getObject("pekko.actor.serialization-bindings").keySet();
        List<Class<?>> markers = classes.stream()
                .filter(type -> bindings.contains(type.getName()))
                .toList();
        List<Class<?>> local = new ArrayList<>();
        for (Class<?> type : classes) {
            if (bounds.remove(name(type), new Bound(Kind.LOCAL, 0, Integer.MAX_VALUE))) {
                local.add(type);
            }
        }
        return classes.stream()
                .filter(type -> !type.isInterface() && extendsAny(type, markers) && !extendsAny(type, local))
                .toList();
    }

    private static boolean extendsAny(Class<?> type, List<Class<?>> parents) {
        return parents.stream().anyMatch(parent -> parent.isAssignableFrom(type));
    }

    static String name(Class<?> type) {
        return type.getName().substring(type.getName().lastIndexOf('.') + 1).replace('$', '.');
    }

    static String name(Field field) {
        return name(field.getDeclaringClass()) + "." + field.getName();
    }

    static List<Field> of(Class<?> type) {
        return Stream.of(type.getDeclaredFields())
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .toList();
    }

    static Class<?> raw(Type type) {
        return (Class<?>) (type instanceof ParameterizedType generic ? generic.getRawType() : type);
    }

    static Type argument(Type type, int index) {
        return ((ParameterizedType) type).getActualTypeArguments()[index];
    }

    /** @param field the name of the field that has this type */
    static Stream<String> growing(Type type, String field) {
        Class<?> raw = raw(type);
        if (raw.isPrimitive() || raw.isEnum() || FIXED.contains(raw)) {
            return Stream.empty();
        }
        if (raw == Optional.class) {
            return growing(argument(type, 0), field);
        }
        if (raw == List.class || raw == Set.class) {
            return Stream.concat(Stream.of(field), growing(argument(type, 0), field + "[]"));
        }
        if (raw == Map.class) {
            return Stream.concat(
                    Stream.of(field),
                    Stream.concat(growing(argument(type, 0), field + "{}"), growing(argument(type, 1), field + "[]")));
        }
        if (raw.isSealed()) {
            return Stream.of(raw.getPermittedSubclasses()).flatMap(one -> growing(one, field));
        }
        return raw.getName().startsWith("io.spg99.") && !raw.isInterface()
                ? of(raw).stream().flatMap(inner -> growing(inner.getGenericType(), name(inner)))
                : Stream.of(field);
    }
}
