package io.spg99.compute.role;

/** How far a database takes part in the sharing of roles. The libraries read its digit: see {@code spg99_support.h}. */
public enum SharingLevel {
    NOTHING("0"),
    /** It has no shared role, but the catalog keeps its own roles for a later database of its name, or its owner's name. */
    REPORTS("1"),
    SOME("2"),
    /** It is {@code postgres} or {@code template1}, whose roles every database with {@code shared_roles} gets. */
    ALL("3");

    private final String digit;

    SharingLevel(String digit) {
        this.digit = digit;
    }

    String digit() {
        return digit;
    }
}
