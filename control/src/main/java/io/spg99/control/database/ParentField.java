package io.spg99.control.database;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.database.DatabaseRows;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The field {@code parent} of a database. A branch stores only the name that its parent had when it was made. */
final class ParentField {

    private static final String ID = "parent_id";

    private ParentField() {}

    /** Gives each branch the current name of its parent, unless the parent was deleted. */
    static CompletionStage<List<ObjectNode>> update(List<ObjectNode> databases, DatabaseRows rows) {
        List<ObjectNode> branches =
                databases.stream().filter(json -> json.hasNonNull(ID)).toList();
        return rows.names(branches.stream().map(json -> json.path(ID).asText()).toList())
                .thenApply(names -> {
                    branches.forEach(
                            json -> Optional.ofNullable(names.get(json.path(ID).asText()))
                                    .ifPresent(name -> json.put("parent", name)));
                    return databases;
                });
    }
}
