package io.spg99.client.api;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The sizes of a database, with the CPUs and memory that they have unless the operator has changed the profiles. */
public enum Size {
    L1("0.5 CPU, 512 MiB"),
    L2("1 CPU, 1 GiB"),
    L3("2 CPUs, 2 GiB"),
    L4("4 CPUs, 4 GiB"),
    L5("8 CPUs, 8 GiB");

    /** Stands for a size in a help page. */
    public static final String PLACEHOLDER = "SIZE";

    private final String resources;

    Size(String resources) {
        this.resources = resources;
    }

    static Optional<Size> named(String name) {
        return Stream.of(values()).filter(size -> size.name().equals(name)).findFirst();
    }

    /** Returns the name of a size with its resources. A name that only a newer server knows stays as it is. */
    public static String described(String name) {
        return named(name)
                .map(size -> "%s (by default %s)".formatted(size, size.resources))
                .orElse(name);
    }

    /** Returns all sizes in one line, for an error message. */
    public static String choices() {
        return Stream.of(values())
                .map(size -> "%s (%s)".formatted(size, size.resources))
                .collect(Collectors.joining(", ", "one of ", ""));
    }

    public static List<List<String>> rows() {
        return Stream.of(values())
                .map(size -> List.of(size.name(), size.resources))
                .toList();
    }
}
