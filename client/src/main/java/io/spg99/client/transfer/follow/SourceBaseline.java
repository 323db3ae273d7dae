package io.spg99.client.transfer.follow;

import io.spg99.client.postgres.SmallQueries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * What the source was like, beside its schema, in all that logical replication does not carry.
 *
 * @param dumpMajor the version of the pg_dump that has read the schema, or 0 for {@link CatalogSchema}
 * @param rolesAndSettings the {@link RolesAndSettings#hashes} of what the new database has
 * @param storage the {@link #storageOf} each table when its contents were last known to be equal
 */
record SourceBaseline(int dumpMajor, Map<String, String> rolesAndSettings, Map<String, String> storage) {

    /** The baseline of an import that an earlier release has begun. */
    static final SourceBaseline UNKNOWN = new SourceBaseline(0, Map.of(), Map.of());

    private static final String STORAGE = """
            SELECT c.oid::regclass::text, concat_ws('.', c.oid, relfilenode, relnatts, r.oid, r.xmin, p.xmin)
            FROM pg_publication p JOIN pg_publication_rel r ON prpubid = p.oid JOIN pg_class c ON c.oid = prrelid
            WHERE pubname = ?""";

    SourceBaseline {
        rolesAndSettings = Map.copyOf(rolesAndSettings);
        storage = Map.copyOf(storage);
    }

    /**
     * Returns a text for each published table. It changes with everything that can alter rows without publishing them
     * and that leaves the definition the same: a rewrite, a replaced column, or a time outside the publication.
     */
    static Map<String, String> storageOf(Connection source, SourceObjects objects) throws SQLException {
        return SmallQueries.list(source, STORAGE, row -> Map.entry(row.getString(1), row.getString(2)), objects.name())
                .stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    SourceBaseline withStorage(Map<String, String> compared) {
        return new SourceBaseline(dumpMajor, rolesAndSettings, compared);
    }

    SourceBaseline withRolesAndSettings(Map<String, String> hashes) {
        return new SourceBaseline(dumpMajor, hashes, storage);
    }
}
