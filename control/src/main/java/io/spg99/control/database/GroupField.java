package io.spg99.control.database;

import io.spg99.control.http.JsonBody;
import io.spg99.control.operation.NewDatabase;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.util.Optional;

/** The field that names a Safekeeper group, in the requests that create or move a database. */
public final class GroupField {

    public static final String NAME = NewDatabase.GROUP;

    private GroupField() {}

    public static Optional<SafekeeperGroup> read(JsonBody body) {
        return body.value(NAME, SafekeeperGroup::parse, SafekeeperGroup.RULE);
    }
}
