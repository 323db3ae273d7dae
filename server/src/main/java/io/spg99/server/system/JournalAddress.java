package io.spg99.server.system;

import com.typesafe.config.Config;
import io.spg99.base.input.UserError;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Tells PgJDBC where the journal and the catalog are. */
public record JournalAddress(String jdbcUrl, String user, String password) {

    /** A node that uses neither the journal nor the catalog has this address. */
    public static final JournalAddress NONE = new JournalAddress("", "", "");

    /** The URI form of libpq. PgJDBC needs the user and password separately. */
    private static final Pattern URI_FORM =
            Pattern.compile("postgres(?:ql)?://(?:(?<user>[^:@/]*)(?::(?<password>[^@/]*))?@)?(?<rest>[^@]+)");

    private static final String FORMS =
            "spg99.catalog.url: not a PostgreSQL URL: write postgres://user:password@host:5432/database,"
                    + " or jdbc:postgresql://host:5432/database with spg99.catalog.user and spg99.catalog.password";

    /**
     * Returns the operator's own PostgreSQL, if {@code spg99.catalog.url} names one.
     *
     * @throws UserError if the URL is invalid
     */
    public static Optional<JournalAddress> named(Config settings) {
        Config catalog = settings.getConfig("spg99.catalog");
        String url = catalog.getString("url").strip();
        if (url.isEmpty()) {
            return Optional.empty();
        }
        String user = catalog.getString("user");
        String password = catalog.getString("password");
        if (url.startsWith("jdbc:postgresql:")) {
            return Optional.of(new JournalAddress(url, user, password));
        }
        Matcher parts = URI_FORM.matcher(url);
        if (!parts.matches()) {
            throw new UserError(FORMS);
        }
        return Optional.of(new JournalAddress(
                "jdbc:postgresql://" + parts.group("rest"),
                user.isEmpty() ? decoded(parts.group("user")) : user,
                password.isEmpty() ? decoded(parts.group("password")) : password));
    }

    private static String decoded(String part) {
        return part == null ? "" : URLDecoder.decode(part.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    /** Omits the parts that may be secret. */
    @Override
    public String toString() {
        URI address = URI.create(jdbcUrl.substring("jdbc:".length()).replaceAll("\\?.*", ""));
        return "JournalAddress[" + address.getHost() + address.getPath() + "]";
    }
}
