package io.spg99.control.sql.runner;

import io.spg99.gateway.login.TenantDirectory;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The user, the password and the database of a login.
 *
 * @param settings the session's settings, as a client gives them in its startup packet
 */
public record SqlLogin(String user, String password, String database, Map<String, String> settings) {

    public SqlLogin {
        settings = Map.copyOf(settings);
    }

    /** Returns this login with one more setting. */
    public SqlLogin with(String setting, String value) {
        return with(Map.of(setting, value));
    }

    public SqlLogin with(Map<String, String> added) {
        Map<String, String> more = new LinkedHashMap<>(settings);
        more.putAll(added);
        return new SqlLogin(user, password, database, more);
    }

    public SqlLogin onReplica() {
        return database.endsWith(TenantDirectory.READ_SUFFIX)
                ? this
                : new SqlLogin(user, password, database + TenantDirectory.READ_SUFFIX, settings);
    }

    Map<String, String> startup() {
        Map<String, String> parameters = new LinkedHashMap<>(settings);
        parameters.put("user", user);
        parameters.put("database", database);
        parameters.put("client_encoding", "UTF8");
        return parameters;
    }

    @Override
    public String toString() {
        return "SqlLogin[user=" + user + " database=" + database + "]";
    }
}
