package io.spg99.catalog.access;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** A scope says what an API key sees. The widest comes first. The API has these words, so they must not change. */
public enum KeyScope {
    /** The key sees everything, including the Gateway's admin console. */
    GLOBAL,
    /** The key sees everything of one account. */
    ACCOUNT,
    /** The key sees one tenant and its databases. */
    TENANT,
    /** The key sees only the branches that it has created of one database. */
    BRANCHES;

    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    public static Optional<KeyScope> parse(String word) {
        return Arrays.stream(values())
                .filter(scope -> scope.word().equals(word))
                .findFirst();
    }
}
