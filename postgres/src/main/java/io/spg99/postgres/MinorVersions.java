package io.spg99.postgres;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Knows which fixes and features each minor version of PostgreSQL has. */
public final class MinorVersions {

    private static final Pattern MINOR = Pattern.compile("\\d+\\.(\\d{1,4})");

    private MinorVersions() {}

    /**
     * Returns the release that has the same fixes as the bundled build. A test compares the bundled major version's
     * with the POM.
     */
    static String fixed(PostgresMajor major) {
        return switch (major) {
            case V17 -> "17.12";
            case V18 -> "18.7";
        };
    }

    /** Describes a build that lacks fixes of the bundled one, or returns empty. */
    public static Optional<String> missingFixes(AddedBuild build) {
        String fixed = fixed(build.major());
        if (minor(build.version()) >= minor(fixed)) {
            return Optional.empty();
        }
        return Optional.of("the build %s in %s is PostgreSQL %s, which is older than %s and lacks its security fixes"
                .formatted(
                        build.name(),
                        build.home(),
                        build.version(),
                        build.major() == PostgresMajor.BUNDLED ? "the bundled " + fixed : fixed));
    }

    /** Says how to get a build with all fixes. Debian 13 has only PostgreSQL 17, and conda-forge can be months behind. */
    public static String remedy(PostgresMajor major) {
        boolean bundled = major == PostgresMajor.BUNDLED;
        return "install version %s or newer of %s package postgresql-%s, and run '%s /usr'"
                .formatted(
                        fixed(major),
                        bundled ? "Debian 13's or PGDG's" : "PGDG's",
                        major,
                        MissingBuildException.command(major.toString()));
    }

    /** Returns the first release that gives each column a version, and checks composite values against it. */
    public static String firstWithColumnVersions(PostgresMajor major) {
        return switch (major) {
            case V17 -> "17.12";
            case V18 -> "18.7";
        };
    }

    public static boolean hasColumnVersions(PostgresBinaries build) {
        return minor(build.version()) >= minor(firstWithColumnVersions(build.major()));
    }

    /** A version such as {@code 17beta1} comes before all releases. */
    private static int minor(String version) {
        Matcher release = MINOR.matcher(version);
        return release.lookingAt() ? Integer.parseInt(release.group(1)) : -1;
    }
}
