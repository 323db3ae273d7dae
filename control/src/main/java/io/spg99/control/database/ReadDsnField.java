package io.spg99.control.database;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.control.login.DatabaseCredentials;
import io.spg99.lifecycle.view.ConnectionLines;
import io.spg99.settings.DatabaseSetting;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The field {@code read_dsn} of a database. */
final class ReadDsnField {

    private ReadDsnField() {}

    /**
     * Adds {@code read_dsn} to the databases that lack it. It has no password, because a key that may see a database
     * need not be allowed to log in.
     */
    static CompletionStage<List<ObjectNode>> addDsn(
            List<ObjectNode> databases, TenantRows tenants, Supplier<String> gatewayAddress) {
        List<ObjectNode> lacking = databases.stream()
                .filter(json -> !json.has(DatabaseCredentials.READ_DSN))
                .toList();
        lacking.forEach(json -> json.putNull(DatabaseCredentials.READ_DSN));
        CompletionStage<Void> added = completedStage(null);
        for (List<ObjectNode> ofTenant : lacking.stream()
                .filter(json -> json.path(DatabaseSetting.REPLICAS.field()).asInt() > 0)
                .collect(Collectors.groupingBy(json -> json.path("tenant").asText()))
                .values()) {
            added = added.thenCompose(before -> addForTenant(ofTenant, tenants, gatewayAddress));
        }
        return added.thenApply(done -> databases);
    }

    private static CompletionStage<Void> addForTenant(
            List<ObjectNode> databases, TenantRows tenants, Supplier<String> gatewayAddress) {
        return tenants.find(databases.getFirst().path("tenant").asText())
                .thenAccept(found -> found.ifPresent(tenant -> {
                    ConnectionLines lines =
                            new ConnectionLines(gatewayAddress.get(), tenant.pgUser(), "", Optional.empty());
                    databases.forEach(json -> json.put(
                            DatabaseCredentials.READ_DSN,
                            lines.readDsn(json.path("name").asText())));
                }));
    }
}
