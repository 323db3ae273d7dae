package io.spg99.client.each;

import io.spg99.client.io.Json;
import java.util.List;
import java.util.Set;

/**
 * What the Gateways remember of one database's logins. Two such records tell what has happened to a run's connections,
 * whatever its tool prints. Their times are only compared for equality, so no clock matters.
 *
 * @param recent the API's {@code recent_logins}, which is null if the server has not given it
 */
record EachSessions(Json recent) {

    /** The Gateway knows this name: it lets the wakes of customers come first, and remembers these logins longest. */
    static final String APPLICATION = "spg99 each";

    static final EachSessions UNKNOWN = new EachSessions(Json.NULL);

    enum Seen {
        /** The run has had answers, and has lost no connection. */
        USED,
        /** The run has logged in, and has had no answer to a statement. */
        ONLY_LOGIN,
        LOST,
        NO_LOGIN,
        /** A Gateway that the run may have used has restarted, or does not answer any more. */
        GATEWAY_GONE,
        /** A Gateway did not answer. */
        NOT_REPORTED;

        boolean hasLoggedIn() {
            return this == USED || this == ONLY_LOGIN || this == LOST;
        }
    }

    /**
     * A tool may choose its own {@code application_name}. Then every client that has logged in meanwhile may be the
     * run.
     *
     * @param application the name that the run was given
     */
    Seen since(EachSessions before, String application) {
        if (before.recent.isNull()) {
            return Seen.NOT_REPORTED;
        }
        List<Json> named = loginsOf(application, before);
        if (named.isEmpty() && !Set.copyOf(recent.items("gateways")).containsAll(before.recent.items("gateways"))) {
            return Seen.GATEWAY_GONE;
        }
        List<Json> logins = named.isEmpty() ? loginsSince(before) : named;
        if (logins.isEmpty()) {
            return before.recent.isTrue("complete") && recent.isTrue("complete") ? Seen.NO_LOGIN : Seen.NOT_REPORTED;
        }
        if (logins.stream().anyMatch(login -> before.lacks(login, "lost_at"))) {
            return Seen.LOST;
        }
        return logins.stream().anyMatch(login -> before.lacks(login, "used_at")) ? Seen.USED : Seen.ONLY_LOGIN;
    }

    /** Whether a new login has the run's name, and so cannot be that of a customer. */
    boolean hasLoginOf(String application, EachSessions before) {
        return !before.recent.isNull() && !loginsOf(application, before).isEmpty();
    }

    private List<Json> loginsOf(String application, EachSessions before) {
        return loginsSince(before).stream()
                .filter(login -> login.text("application_name").equals(application))
                .toList();
    }

    private List<Json> loginsSince(EachSessions before) {
        return recent.items("items").stream()
                .filter(login -> before.lacks(login, "login_at"))
                .toList();
    }

    /** Whether the login has a time in this field that this record does not have for it. */
    private boolean lacks(Json login, String time) {
        List<String> fields = List.of("gateway", "role", "address", "application_name", time);
        return !login.isNull(time)
                && recent.items("items").stream()
                        .noneMatch(known -> fields.stream()
                                .allMatch(field -> known.text(field).equals(login.text(field))));
    }
}
