package io.spg99.simulation.world;

/** Says that a rule is broken. It is an error, so that no production code catches it. */
public final class Violation extends AssertionError {

    private static final long serialVersionUID = 1;

    Violation(String rule, String what) {
        super(rule + ": " + what);
    }

    Violation(String rule, String what, Throwable cause) {
        super(rule + ": " + what, cause);
    }
}
