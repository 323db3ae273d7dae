package io.spg99.tests.support;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** A database whose owner has put functions, operators, types and a cast in the way of the built-in ones. */
public final class Shadows {

    private Shadows() {}

    /** Returns the statements that turn an empty database into one. It gets the table {@code pet} with two rows. */
    public static String sql() throws IOException {
        try (InputStream in = Objects.requireNonNull(Shadows.class.getResourceAsStream("shadows.sql"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
