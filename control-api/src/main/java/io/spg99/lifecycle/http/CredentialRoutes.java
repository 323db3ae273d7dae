package io.spg99.lifecycle.http;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.gateway.wire.Protocol;
import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.Credentials;
import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.catalog.SqlLogins;
import io.spg99.lifecycle.model.ConnectionLines;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.operation.Refused;
import io.spg99.lifecycle.operation.SqlNeed;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * The credentials of one database: a branch's own, and otherwise the tenant's. A key that sees no stored password gets a
 * login that ends in their place.
 */
final class CredentialRoutes {

    private final Catalog catalog;
    private final ApiSettings settings;
    private final Supplier<String> gatewayAddress;
    private final ClusterNodes nodes;
    private final Supplier<String> ca;

    CredentialRoutes(ApiServices services, ApiSettings settings) {
        this.settings = settings;
        this.catalog = services.catalog();
        this.gatewayAddress = services.gatewayAddress();
        this.nodes = services.nodes();
        this.ca = services::currentCa;
    }

    List<Route> routes() {
        String path = "/v2/tenants/{tenant}/dbs/{database}/credentials";
        return List.of(
                Route.get(path, this::get).forBranchKeys().needsSql(SqlNeed.ANY),
                Route.post(path + "/rotate", this::rotate)
                        .forBranchKeys()
                        .needs(Permission.CAN_CREATE_DB)
                        .forLimitedKeys(SqlNeed.OWNER));
    }

    /** Returns the fields with which the key's holder connects to the database. They contain a password. */
    CompletionStage<Map<String, Object>> fields(ApiKey key, DatabaseSpec database) {
        if (key.seesPasswords()) {
            return stored(database);
        }
        return SqlNeed.ANY.isMetBy(key) ? ending(key, database) : completedStage(Map.of());
    }

    private CompletionStage<Map<String, Object>> ending(ApiKey key, DatabaseSpec database) {
        return catalog.sqlLogins().shared(key, database, key.sql()).thenApply(issued -> json(database, issued));
    }

    private CompletionStage<Map<String, Object>> stored(DatabaseSpec database) {
        return hasTenantsPassword(database)
                .thenCompose(shared -> shared
                        ? catalog.tenants().credentials(database.tenantId())
                        : catalog.branchPasswords().find(database))
                .thenApply(credentials -> json(database, credentials.orElseThrow(Refused::noDatabase)));
    }

    /** A copy that SQL has made is a branch without a password. A branch that is gone must not count as such a copy. */
    private CompletionStage<Boolean> hasTenantsPassword(DatabaseSpec database) {
        return database.from().isEmpty()
                ? completedStage(true)
                : catalog.siblings()
                        .withId(database.databaseId())
                        .thenApply(entry -> entry.flatMap(
                                        found -> found.attributes().createdBy())
                                .isPresent());
    }

    private CompletionStage<HttpResponse> get(ApiRequest request) {
        return DatabaseRoutes.findRow(catalog, request)
                .thenCompose(row -> request.key().seesPasswords() ? stored(row.spec()) : audited(request, row.spec()))
                .thenApply(this::answer);
    }

    /** The audit log must not say that the key has read a password, because an operator would then rotate it. */
    private CompletionStage<Map<String, Object>> audited(ApiRequest request, DatabaseSpec database) {
        ApiKey key = request.key();
        return catalog.sqlLogins().shared(key, database, key.sql()).thenApply(issued -> {
            AuditedRequest.gotLogin(request.http(), issued.login());
            return json(database, issued);
        });
    }

    private CompletionStage<HttpResponse> rotate(ApiRequest request) {
        return DatabaseRoutes.findRow(catalog, request).thenCompose(row -> rotate(request.key(), row.spec()));
    }

    private CompletionStage<HttpResponse> rotate(ApiKey key, DatabaseSpec database) {
        return hasTenantsPassword(database).thenCompose(shared -> {
            if (shared) {
                String reason = database.from().isEmpty() ? "is not a branch" : "was created by SQL";
                String route = "POST /v2/tenants/" + database.tenant() + "/credentials/rotate";
                throw ApiError.conflict("\"" + database.name() + "\" " + reason
                                + ", so it has the tenant's password: rotate that with " + route)
                        .mentioning(route);
            }
            return catalog.branchPasswords()
                    .rotate(database)
                    .thenApply(found -> found.orElseThrow(Refused::noDatabase))
                    .thenCompose(rotated ->
                            key.seesPasswords() ? completedStage(json(database, rotated)) : ending(key, database))
                    .thenApply(this::answer);
        });
    }

    /** Returns the fields of these credentials that say how to connect with them. */
    Map<String, Object> waysToConnect(DatabaseSpec database, Credentials credentials) {
        Map<String, Object> fields = withGateways(json(database, credentials));
        fields.keySet().removeAll(List.of("pg_user", "pg_password"));
        return fields;
    }

    private HttpResponse answer(Map<String, Object> fields) {
        return Responses.ok(withGateways(fields));
    }

    private Map<String, Object> withGateways(Map<String, Object> fields) {
        fields.put("gateways", nodes.gateways());
        if (!settings.operatorCertificate()) {
            fields.put("ca_certificate", ca.get());
            settings.localCa().ifPresent(file -> fields.put("ca_file", file.toString()));
        }
        return fields;
    }

    private Map<String, Object> json(DatabaseSpec database, SqlLogins.Issued issued) {
        Map<String, Object> json = json(database, issued.credentials());
        SqlLogins.Login login = issued.login();
        json.put("login", Map.of("id", login.id(), "sql", login.sql().word(), "expires_at", login.expiresAt()));
        return json;
    }

    private Map<String, Object> json(DatabaseSpec database, Credentials credentials) {
        ConnectionLines lines = new ConnectionLines(
                gatewayAddress.get(), credentials.pgUser(), credentials.password(), Optional.empty());
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("pg_user", credentials.pgUser());
        json.put("pg_password", credentials.password());
        json.put("dsn", lines.dsn(database.name()));
        json.put(ReadersFields.READ_DSN, lines.readDsn(database.name()));
        json.put("connect", lines.of(database.name()));
        if (settings.operatorCertificate()) {
            json.put("platform_server_name", Protocol.PLATFORM_SERVER_NAME);
        }
        return json;
    }
}
