package io.spg99.lifecycle.catalog;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** What an API key sees, from the widest to the narrowest. The words are part of the public contract. */
public enum Scope {
    /** Everything, also the Gateway's admin console. */
    GLOBAL,
    /** Everything of one account. */
    ACCOUNT,
    /** One tenant and its databases. */
    TENANT,
    /** Only the branches that it has created of one database. */
    BRANCHES;

    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    public static Optional<Scope> parse(String word) {
        return Arrays.stream(values())
                .filter(scope -> scope.word().equals(word))
                .findFirst();
    }
}
