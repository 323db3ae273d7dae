package io.spg99.compute.sql;

import java.util.List;
import java.util.Optional;

/**
 * The role names that a batch of logins is about: the listed ones, or a range if none is listed. Names are ordered by
 * their bytes.
 *
 * @param after   the range begins after this name; the empty string comes before all names
 * @param through the last name of the range; empty if the range has no end
 */
public record LoginScope(List<String> roles, String after, Optional<String> through) {

    public static final LoginScope ALL = range("", Optional.empty());

    /** The scope of no role. */
    public static final LoginScope NONE = named(List.of());

    public LoginScope {
        roles = List.copyOf(roles);
    }

    public static LoginScope named(List<String> roles) {
        return new LoginScope(roles, "", Optional.of(""));
    }

    public static LoginScope range(String after, Optional<String> through) {
        return new LoginScope(List.of(), after, through);
    }
}
