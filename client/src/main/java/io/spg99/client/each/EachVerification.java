package io.spg99.client.each;

import io.spg99.base.text.Quoting;
import io.spg99.client.command.connect.Dsn;
import io.spg99.client.io.ShellCaller;
import io.spg99.client.postgres.Endpoint;
import java.util.Optional;
import java.util.regex.Matcher;

/**
 * How the caller's libpq variables ask {@code spg99 each} to verify the Gateway.
 *
 * @param roots the authority's file, or "system". The path is absolute, because a program may change its directory
 */
record EachVerification(String mode, Optional<String> roots) {

    private static final String SYSTEM_ROOTS = "system";

    /** Returns empty if the variables ask for none. With the machine's authorities, libpq allows only one mode. */
    static Optional<EachVerification> of(ShellCaller caller) {
        Optional<String> roots = caller.variable("PGSSLROOTCERT")
                .map(file -> file.equals(SYSTEM_ROOTS)
                        ? file
                        : caller.directory().resolve(file).toAbsolutePath().toString());
        return caller.variable("PGSSLMODE")
                .filter(mode -> mode.startsWith("verify-"))
                .or(() -> roots.filter(SYSTEM_ROOTS::equals).map(system -> "verify-full"))
                .map(mode -> new EachVerification(mode, roots));
    }

    /**
     * Puts the verification into a URL, because the URL overrides libpq's variables, and PgJDBC reads none.
     *
     * @param forSystemRoots the parameters that make the URL's driver trust the machine's authorities
     */
    String inUrl(String url, String forSystemRoots) {
        String parameters = "sslmode=" + Quoting.url(mode)
                + roots.map(file -> file.equals(SYSTEM_ROOTS)
                                ? forSystemRoots
                                : "&sslrootcert=" + Quoting.url(file).replace("%2F", "/"))
                        .orElse("");
        return url.replaceFirst("(?<=[?&])sslmode=[^&]*", Matcher.quoteReplacement(parameters));
    }

    Endpoint endpoint(Dsn dsn) {
        Endpoint verified = dsn.unverifiedEndpoint().with("sslmode", mode);
        return roots.map(file -> verified.with("sslrootcert", file)).orElse(verified);
    }
}
