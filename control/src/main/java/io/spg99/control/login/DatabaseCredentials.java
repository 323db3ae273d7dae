package io.spg99.control.login;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.TemporaryLoginRows;
import io.spg99.catalog.database.BranchPasswords;
import io.spg99.catalog.database.SiblingRows;
import io.spg99.catalog.secret.Credentials;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SqlNeed;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.view.ConnectionLines;
import io.spg99.pgwire.Protocol;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Prints the credentials of one database: a branch's own, and otherwise the tenant's. A key that sees no stored
 * password gets a temporary login in their place.
 *
 * @param ca returns the certificates of the CAs that the platform trusts now
 */
public record DatabaseCredentials(
        TenantRows tenants,
        BranchPasswords branchPasswords,
        SiblingRows siblings,
        TemporaryLoginRows logins,
        ApiSettings settings,
        ClusterNodes nodes,
        Supplier<String> gatewayAddress,
        Supplier<String> ca) {

    public static final String READ_DSN = "read_dsn";

    /** Returns the fields with which the key's holder connects to the database. They contain a password. */
    public CompletionStage<Map<String, Object>> fields(ApiKey key, DatabaseSpec database) {
        if (key.seesPasswords()) {
            return stored(database);
        }
        return SqlNeed.ANY.isMetBy(key) ? temporary(key, database) : completedStage(Map.of());
    }

    CompletionStage<Map<String, Object>> temporary(ApiKey key, DatabaseSpec database) {
        return logins.shared(key, database, key.sql()).thenApply(issued -> json(database, issued));
    }

    CompletionStage<Map<String, Object>> stored(DatabaseSpec database) {
        return hasTenantsPassword(database)
                .thenCompose(
                        shared -> shared ? tenants.credentials(database.tenantId()) : branchPasswords.find(database))
                .thenApply(credentials -> json(database, credentials.orElseThrow(Refused::noDatabase)));
    }

    /** A copy that SQL has made is a branch without a password. A branch that is gone must not count as such a copy. */
    CompletionStage<Boolean> hasTenantsPassword(DatabaseSpec database) {
        return database.from().isEmpty()
                ? completedStage(true)
                : siblings.withId(database.databaseId())
                        .thenApply(entry -> entry.flatMap(
                                        found -> found.attributes().createdBy())
                                .isPresent());
    }

    /** Returns the fields of these credentials that say how to connect with them. */
    Map<String, Object> waysToConnect(DatabaseSpec database, Credentials credentials) {
        Map<String, Object> fields = withGateways(json(database, credentials));
        fields.keySet().removeAll(List.of("pg_user", "pg_password"));
        return fields;
    }

    Map<String, Object> withGateways(Map<String, Object> fields) {
        fields.put("gateways", nodes.gateways());
        if (!settings.operatorCertificate()) {
            fields.put("ca_certificate", ca.get());
            settings.localCa().ifPresent(file -> fields.put("ca_file", file.toString()));
        }
        return fields;
    }

    Map<String, Object> json(DatabaseSpec database, TemporaryLoginRows.Issued issued) {
        Map<String, Object> json = json(database, issued.credentials());
        TemporaryLoginRows.Login login = issued.login();
        json.put("login", Map.of("id", login.id(), "sql", login.sql().word(), "expires_at", login.expiresAt()));
        return json;
    }

    Map<String, Object> json(DatabaseSpec database, Credentials credentials) {
        ConnectionLines lines = new ConnectionLines(
                gatewayAddress.get(), credentials.pgUser(), credentials.password(), Optional.empty());
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("pg_user", credentials.pgUser());
        json.put("pg_password", credentials.password());
        json.put("dsn", lines.dsn(database.name()));
        json.put(READ_DSN, lines.readDsn(database.name()));
        json.put("connect", lines.of(database.name()));
        if (settings.operatorCertificate()) {
            json.put("platform_server_name", Protocol.PLATFORM_SERVER_NAME);
        }
        return json;
    }
}
