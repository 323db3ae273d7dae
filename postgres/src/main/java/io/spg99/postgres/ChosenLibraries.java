package io.spg99.postgres;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/** Finds the libraries that a database's setting {@code preload_libraries} names. */
public final class ChosenLibraries {

    /**
     * This library removes from the chosen libraries the features that the platform forbids, so it is loaded directly
     * after them.
     */
    private static final String RULES = "spg99_preload";

    private ChosenLibraries() {}

    /** A database cannot start with one of its libraries. The message is for its users. */
    public static final class Unavailable extends IOException {
        private static final long serialVersionUID = 1L;

        public Unavailable(String reason) {
            super(reason + ": ask the operator for it, or take it off preload_libraries");
        }
    }

    /** @param allowed the operator's list */
    public static void requireAllowed(List<String> names, List<String> allowed) throws Unavailable {
        for (String name : names) {
            if (!allowed.contains(name)) {
                throw new Unavailable("the library " + name + " is not in this node's spg99.compute.preload-libraries");
            }
        }
    }

    /** Returns the entries for {@code shared_preload_libraries}, without quotes. Blocks. */
    public static List<String> entries(PostgresBinaries build, List<String> names) throws IOException {
        if (names.isEmpty()) {
            return List.of();
        }
        for (String name : names) {
            if (!name.matches("[\\w-]+") || !Files.exists(build.libraries().resolve(name + ".so"))) {
                throw new Unavailable(
                        "the library %s is not installed for PostgreSQL %s".formatted(name, build.version()));
            }
        }
        List<String> entries = new ArrayList<>(names);
        entries.add(build.platformLibrary(RULES).toString());
        return entries;
    }
}
