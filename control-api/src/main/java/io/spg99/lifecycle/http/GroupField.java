package io.spg99.lifecycle.http;

import io.spg99.lifecycle.operation.NewDatabase;
import io.spg99.storage.wal.SafekeeperGroup;
import java.util.Optional;

/** The field that names a Safekeeper group, in the requests that create or move a database. */
final class GroupField {

    static final String NAME = NewDatabase.GROUP;

    private GroupField() {}

    static Optional<SafekeeperGroup> read(JsonBody body) {
        return body.value(NAME, SafekeeperGroup::parse, SafekeeperGroup.RULE);
    }
}
