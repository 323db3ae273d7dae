package io.spg99.base.actor;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.internal.receptionist.DefaultServiceKey;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * The names under which classes travel between nodes. Pekko would use a class's own name, so a node of another release
 * could not read a class that has moved. Such a class keeps its first name through {@code wire-names.properties}.
 */
public final class WireNames {

    private static final Map<String, String> WIRE_NAMES = load();

    private static final Map<String, String> CLASS_NAMES = WIRE_NAMES.entrySet().stream()
            .collect(Collectors.toUnmodifiableMap(Map.Entry::getValue, Map.Entry::getKey));

    private WireNames() {}

    public static String wireName(String className) {
        return translate(className, WIRE_NAMES);
    }

    public static String className(String wireName) {
        return translate(wireName, CLASS_NAMES);
    }

    /** Returns a key of the receptionist. Pekko's own factory would put the name of the class into it. */
    public static <T> ServiceKey<T> serviceKey(Class<T> protocol, String id) {
        return new DefaultServiceKey<>(id, wireName(protocol.getName()));
    }

    /** A nested class follows its enclosing class, unless it has a line of its own. */
    private static String translate(String name, Map<String, String> table) {
        for (int end = name.length(); end > 0; end = name.lastIndexOf('$', end - 1)) {
            String other = table.get(name.substring(0, end));
            if (other != null) {
                return other + name.substring(end);
            }
        }
        return name;
    }

    private static Map<String, String> load() {
        Properties table = new Properties();
        try (InputStream lines = WireNames.class.getResourceAsStream("wire-names.properties")) {
            table.load(Objects.requireNonNull(lines, "the jar has no table of wire names"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return table.stringPropertyNames().stream()
                .collect(Collectors.toUnmodifiableMap(name -> name, table::getProperty));
    }
}
