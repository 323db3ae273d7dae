package io.spg99.gateway.login;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Describes a temporary login. Its user is no role of PostgreSQL: the Gateway maps it to one, in a single database.
 *
 * @param readOnly whether its sessions cannot write
 * @param person the person whose sign-in has made it
 * @param roleId the OID of its role; empty if it is the owner's, or if its key names the role
 */
public record TemporaryLogin(
        String id, Instant expiresAt, boolean readOnly, Optional<String> person, Optional<Long> roleId) {

    /** The number of hexadecimal digits of an ID. */
    public static final int ID_LENGTH = 20;

    private static final String PREFIX = "spg99_";

    private static final Pattern USER = Pattern.compile(PREFIX + "([0-9a-f]{" + ID_LENGTH + "})(\\.tnt_[a-z0-9]{10})?");

    private static final int LONGEST_PERSON = 200;

    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}\"]");

    /** A provider has chosen the person's name, and it goes into the log. */
    public TemporaryLogin {
        person = person.map(name -> UNPRINTABLE
                .matcher(name.substring(0, Math.min(name.length(), LONGEST_PERSON)))
                .replaceAll("?"));
    }

    /**
     * Returns a login's user name. Its suffix tells the Gateway, before the password check, for which tenant the client
     * counts.
     */
    public static String user(String id, String tenantUser) {
        String qualified = PREFIX + id + "." + tenantUser;
        return USER.matcher(qualified).matches() ? qualified : PREFIX + id;
    }

    /** Returns the ID in a user's name, or empty if the name has another form. */
    public static Optional<String> idIn(String user) {
        Matcher name = USER.matcher(user);
        return name.matches() ? Optional.of(name.group(1)) : Optional.empty();
    }

    /** The servers accept the Gateway as any role, so no login may name one of the platform or of PostgreSQL. */
    public static boolean mayUse(String role) {
        return !role.startsWith("spg99") && !role.startsWith("pg_");
    }

    /** Returns the suffix that names this login in a log line. */
    public String forLog() {
        return ", login=" + id + person.map(name -> ", person=\"" + name + "\"").orElse("");
    }

    public boolean hasExpiredAt(Instant now) {
        return !expiresAt.isAfter(now);
    }

    /** Returns the time until the expiry, rounded up so that a timer with this delay never fires early. */
    public long millisLeftAt(Instant now) {
        return Duration.between(now, expiresAt).toMillis() + 1;
    }
}
