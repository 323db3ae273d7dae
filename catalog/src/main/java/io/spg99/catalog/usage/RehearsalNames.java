package io.spg99.catalog.usage;

/** Recognizes the temporary branches of {@code spg99 each --rehearse}, which only their names mark. */
public final class RehearsalNames {

    /** Java and PostgreSQL read this regular expression in the same way. */
    public static final String PATTERN = "^.*_rehearsal_[0-9a-f]{8}$";

    private RehearsalNames() {}
}
