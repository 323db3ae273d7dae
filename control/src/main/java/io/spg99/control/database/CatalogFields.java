package io.spg99.control.database;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.access.TextVisibility;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.ImportRows;
import io.spg99.catalog.database.JobRows;
import io.spg99.catalog.tenant.TenantRows;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Adds the fields of a database that its actor does not know. */
public record CatalogFields(
        DatabaseRows rows, TenantRows tenants, ImportRows imports, JobRows jobs, Supplier<String> gatewayAddress) {

    CompletionStage<List<ObjectNode>> addTo(List<ObjectNode> databases, TextVisibility sight) {
        return ImportField.addTo(databases, imports, sight)
                .thenCompose(all -> NextJobField.addTo(all, jobs))
                .thenCompose(all -> ParentField.update(all, rows))
                .thenCompose(all -> ChangedSince.includeRecovery(all, rows))
                .thenCompose(all -> ReadDsnField.addDsn(all, tenants, gatewayAddress));
    }
}
