package io.spg99.gateway.session;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a shared backend reports about its own login. {@code session_login.h} has the format.
 *
 * @param roleId      the role's OID
 * @param fingerprint of the role's defaults, the connection limits and whether there are login triggers
 * @param limited     whether the role has a CONNECTION LIMIT
 * @param skippedTriggers whether the database has an enabled login trigger, which this backend has not run
 * @param defaults    empty if they are too long to be kept
 */
public record LoginReport(
        long roleId, long fingerprint, boolean limited, boolean skippedTriggers, Optional<Defaults> defaults) {

    /** The startup parameter that asks for the report. */
    public static final String WANTED = "spg99.login_report";

    /** The startup parameter with which a shared backend, or the owner, skips login triggers. */
    public static final String TRIGGERS = "spg99.login_triggers";

    /** The parameter that has the report, and later {@link #DOUBTED} or {@link #OUTDATED}. No client is shown it. */
    public static final String PARAMETER = "spg99.login";

    /** The query that makes a backend compare its login with the one that it would get now. */
    public static final String CHECK = "/*spg99.login*/";

    /** The backend has seen a change that may concern its login. */
    public static final String DOUBTED = "doubted";

    /** The answer to {@link #CHECK} if a new login would be refused or would differ. */
    public static final String OUTDATED = "outdated";

    private static final Pattern HEAD =
            Pattern.compile("role=(\\d+) fingerprint=(\\d+) limited=([01]) complete=([01]) (triggers )?");

    /**
     * @param values     what ALTER ROLE and ALTER DATABASE have set
     * @param underlying the values that these parameters would have without that, where the backend knows them
     */
    public record Defaults(Map<String, String> values, Map<String, String> underlying) {}

    /** Returns empty if the text is damaged. */
    public static Optional<LoginReport> parse(String text) {
        Matcher head = HEAD.matcher(text);
        if (!head.lookingAt()) {
            return Optional.empty();
        }
        Map<String, String> values = new HashMap<>();
        Map<String, String> underlying = new HashMap<>();
        try {
            for (ReportEntry entry : ReportEntry.parseAll(text.substring(head.end()))) {
                (entry.kind() == 'd' ? values : underlying).put(SessionSettings.folded(entry.name()), entry.value());
            }
            return Optional.of(new LoginReport(
                    Long.parseLong(head.group(1)),
                    Long.parseUnsignedLong(head.group(2)),
                    head.group(3).equals("1"),
                    head.group(5) != null,
                    head.group(4).equals("1")
                            ? Optional.of(new Defaults(Map.copyOf(values), Map.copyOf(underlying)))
                            : Optional.empty()));
        } catch (IndexOutOfBoundsException | NumberFormatException e) {
            return Optional.empty();
        }
    }

    public boolean isSameAs(LoginReport other) {
        return roleId == other.roleId && fingerprint == other.fingerprint;
    }

    /** The values that a session with this login must set to notice no difference on a backend with the other one. */
    public Map<String, String> valuesLostWith(LoginReport other) {
        if (defaults.isEmpty() || other.defaults.isEmpty()) {
            return Map.of();
        }
        Defaults theirs = other.defaults.get();
        Map<String, String> own = new HashMap<>(theirs.underlying());
        own.putAll(defaults.get().values());
        own.entrySet().removeAll(theirs.values().entrySet());
        return own;
    }

    /** Roughly the heap that the defaults take. */
    public long bytes() {
        return defaults.map(known -> SessionSettings.bytes(known.values()) + SessionSettings.bytes(known.underlying()))
                .orElse(0L);
    }

    public LoginReport withoutDefaults() {
        return new LoginReport(roleId, fingerprint, limited, skippedTriggers, Optional.empty());
    }
}
