package io.spg99.lifecycle.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.lifecycle.model.ConnectionLines;
import io.spg99.lifecycle.model.Readers;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** The fields {@code logical_replication}, {@code replicas} and {@code read_dsn} of a database. */
final class ReadersFields {

    static final String LOGICAL = "logical_replication";
    static final String REPLICAS = "replicas";
    static final String READ_DSN = "read_dsn";

    private ReadersFields() {}

    /** Returns {@code before} with the settings that the body names. */
    static Readers read(JsonBody body, Readers before) {
        return new Readers(
                body.bool(LOGICAL).orElse(before.logicalReplication()),
                body.value(REPLICAS, ReadersFields::count, "must be a whole number from 0 to " + Readers.MAX_REPLICAS)
                        .orElse(before.replicas()));
    }

    /** Fails if the body turns something on while a node is a member that would delete what readers need. */
    static CompletionStage<Void> requireSupport(JsonBody body, ApiServices services) {
        Readers wanted = read(body, Readers.NONE);
        return wanted.equals(Readers.NONE)
                ? CompletableFuture.completedStage(null)
                : FeatureGate.require(services, wanted.logicalReplication() ? "logical replication" : "read replicas");
    }

    private static Optional<Integer> count(String text) {
        return Optional.of(text)
                .filter(digits -> digits.matches("[0-9]{1,9}"))
                .map(Integer::valueOf)
                .filter(count -> count <= Readers.MAX_REPLICAS);
    }

    /**
     * Adds {@code read_dsn} to the databases that lack it. It has no password, because a key that may see a database
     * need not be allowed to log in.
     */
    static CompletionStage<List<ObjectNode>> addDsn(List<ObjectNode> databases, ApiServices services) {
        List<ObjectNode> lacking =
                databases.stream().filter(json -> !json.has(READ_DSN)).toList();
        lacking.forEach(json -> json.putNull(READ_DSN));
        CompletionStage<Void> added = CompletableFuture.completedStage(null);
        for (List<ObjectNode> ofTenant : lacking.stream()
                .filter(json -> json.path(REPLICAS).asInt() > 0)
                .collect(Collectors.groupingBy(json -> json.path("tenant").asText()))
                .values()) {
            added = added.thenCompose(before -> addForTenant(ofTenant, services));
        }
        return added.thenApply(done -> databases);
    }

    private static CompletionStage<Void> addForTenant(List<ObjectNode> databases, ApiServices services) {
        return services.catalog()
                .tenants()
                .find(databases.getFirst().path("tenant").asText())
                .thenAccept(found -> found.ifPresent(tenant -> {
                    ConnectionLines lines =
                            new ConnectionLines(services.gatewayAddress().get(), tenant.pgUser(), "", Optional.empty());
                    databases.forEach(json ->
                            json.put(READ_DSN, lines.readDsn(json.path("name").asText())));
                }));
    }
}
