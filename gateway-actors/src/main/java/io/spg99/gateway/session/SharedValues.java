package io.spg99.gateway.session;

import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/** Stores the values that the sessions of one database have in common only once. */
public final class SharedValues {

    private final BoundedCache<SessionSettings, SessionSettings> settings = new BoundedCache<>();
    private final BoundedCache<Map<String, String>, Map<String, String>> reported = new BoundedCache<>();

    /**
     * The answer to a login.
     *
     * @param roleId the role's OID; empty if the server does not report logins
     */
    public record Welcome(Map<String, String> parameters, OptionalLong roleId) {}

    private record Login(String role, SessionSettings base) {}

    /** These are valid for one generation. */
    private final BoundedCache<Login, Welcome> welcomes = new BoundedCache<>();

    private static <T> T only(BoundedCache<T, T> known, T value, long bytes) {
        T same = known.get(value);
        if (same != null) {
            return same;
        }
        known.put(value, value, bytes);
        return value;
    }

    public SessionSettings only(SessionSettings values) {
        return only(settings, values, values.bytes());
    }

    /** Returns the shared instance of these parameters that PostgreSQL has reported. */
    public Map<String, String> only(Map<String, String> values) {
        return only(reported, values, SessionSettings.bytes(values));
    }

    public Map<String, String> with(Map<String, String> values, String name, String value) {
        Map<String, String> changed = new TreeMap<>(values);
        changed.put(name, value);
        return only(changed);
    }

    /** The last answer to a login of this role with these startup settings. */
    public Optional<Welcome> welcome(String role, SessionSettings base) {
        return Optional.ofNullable(welcomes.get(new Login(role, base)));
    }

    public void learnWelcome(String role, SessionSettings base, Welcome welcome) {
        welcomes.put(new Login(role, base), welcome, base.bytes() + SessionSettings.bytes(welcome.parameters()));
    }

    /** The generation, a role or a default has changed. */
    public void forgetWelcomes() {
        welcomes.clear();
    }
}
