package io.spg99.control.operation;

import io.spg99.lifecycle.view.Operation;
import java.util.List;

/** The result of a rename, which its event and its audit entry show. */
public record Renamed(String databaseId, String from, String to) {

    /** Returns nothing if the database had the name already. */
    public List<Operation.Change> changes() {
        return from.equals(to) ? List.of() : List.of(new Operation.Change("name", from, to));
    }
}
