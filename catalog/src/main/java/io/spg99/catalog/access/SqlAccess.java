package io.spg99.catalog.access;

import java.util.Optional;

/** The SQL that a limited key or a login may run. */
public sealed interface SqlAccess {

    SqlAccess NONE = new None();
    SqlAccess READ = new Read();
    SqlAccess OWNER = new Owner();

    record None() implements SqlAccess {
        @Override
        public String word() {
            return "none";
        }
    }

    /** The owner's role, in sessions that cannot write. */
    record Read() implements SqlAccess {
        @Override
        public String word() {
            return "read";
        }
    }

    record Owner() implements SqlAccess {
        @Override
        public String word() {
            return "owner";
        }
    }

    /** A role of the database, with the rights that it has there. */
    record Role(String name) implements SqlAccess {
        @Override
        public String word() {
            return "role:" + name;
        }
    }

    /** Returns how the API, the command line and the catalog write it. */
    String word();

    static Optional<SqlAccess> parse(String word) {
        return switch (word) {
            case "none" -> Optional.of(NONE);
            case "read" -> Optional.of(READ);
            case "owner" -> Optional.of(OWNER);
            default ->
                Optional.of(word)
                        .filter(text -> text.startsWith("role:"))
                        .map(text -> text.substring("role:".length()))
                        .filter(name -> !name.isEmpty())
                        .map(Role::new);
        };
    }
}
