package io.spg99.lifecycle.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.lifecycle.catalog.DatabaseRows;
import io.spg99.lifecycle.catalog.ImportRows;
import io.spg99.lifecycle.catalog.JobRows;
import io.spg99.lifecycle.catalog.Sight;
import io.spg99.lifecycle.catalog.Tenants;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Adds the fields of a database that its actor does not know. */
record CatalogFields(
        DatabaseRows rows, Tenants tenants, ImportRows imports, JobRows jobs, Supplier<String> gatewayAddress) {

    CompletionStage<List<ObjectNode>> addTo(List<ObjectNode> databases, Sight sight) {
        return ImportField.addTo(databases, imports, sight)
                .thenCompose(all -> NextJobField.addTo(all, jobs))
                .thenCompose(all -> ParentField.update(all, rows))
                .thenCompose(all -> ReadersFields.addDsn(all, tenants, gatewayAddress));
    }
}
