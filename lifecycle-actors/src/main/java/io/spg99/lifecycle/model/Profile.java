package io.spg99.lifecycle.model;

import java.util.Arrays;
import java.util.Optional;

/** The size of a compute, from small to large. The API shows these names, and the journal stores them. */
public enum Profile {
    L1,
    L2,
    L3,
    L4,
    L5;

    public static Optional<Profile> parse(String text) {
        return Arrays.stream(values()).filter(p -> p.name().equals(text)).findFirst();
    }
}
