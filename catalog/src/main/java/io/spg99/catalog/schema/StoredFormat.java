package io.spg99.catalog.schema;

import java.util.Arrays;
import java.util.Optional;
import java.util.Set;

/**
 * The formats that decide which releases run together, oldest first. A member announces those that it knows as cluster
 * roles. Once the catalog has a format's version, a program without that format refuses to start.
 */
public enum StoredFormat {
    /**
     * This is the format of release 0.6.0, which is the floor. Every member has it, and every start records its
     * version.
     */
    V17(17, "reads-format-17", 23),

    /** A node without this format would drop the settings that keep a copy apart from its original. */
    V18(18, "reads-format-18", 24);

    private final int number;
    private final String role;
    private final int catalogVersion;

    StoredFormat(int number, String role, int catalogVersion) {
        this.number = number;
        this.role = role;
        this.catalogVersion = catalogVersion;
    }

    public static StoredFormat numbered(int number) {
        return Arrays.stream(values())
                .filter(format -> format.number == number)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("there is no gate for this format: format=" + number));
    }

    /** Returns the oldest format that a member with these cluster roles does not know. */
    public static Optional<StoredFormat> firstMissing(Set<String> roles) {
        return Arrays.stream(values())
                .filter(format -> !roles.contains(format.role))
                .findFirst();
    }

    public String role() {
        return role;
    }

    int catalogVersion() {
        return catalogVersion;
    }
}
