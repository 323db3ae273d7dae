package io.spg99.catalog.schema;

import io.spg99.catalog.sql.CatalogSql;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Records the formats that a program must know to start on this catalog. */
public final class FormatRows {

    private final CatalogSql sql;

    public FormatRows(CatalogSql sql) {
        this.sql = sql;
    }

    /**
     * Raises the catalog's version, so that programs without this format refuse to start on it. It cannot be undone,
     * and repeating it is harmless. The {@code UpgradeGate} also checks the members.
     */
    public CompletionStage<Done> require(StoredFormat format) {
        return sql.change(connection -> Migrations.record(connection, format));
    }

    /** Returns whether programs without this format refuse to start. */
    public CompletionStage<Boolean> requires(StoredFormat format) {
        return sql.transaction(connection -> Migrations.version(connection) >= format.catalogVersion());
    }
}
