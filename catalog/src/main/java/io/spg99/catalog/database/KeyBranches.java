package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.exists;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.tenant.LoginCache;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;

/** Records which branches a branch key has created, and the script that their parent requires for them. */
public final class KeyBranches {

    /**
     * A condition on {@code catalog.database d}: a branch key has created it, and its contents were not prepared with
     * the script that is required now. This also covers a branch that was being created while the script was set.
     */
    public static final String IS_OUTDATED = """
            EXISTS (SELECT FROM catalog.key_branch WHERE database_id = d.id AND d.view IS NOT NULL
                    AND required_sha256 <> coalesce(d.view #>> '{prepared,required_prepare_sha256}', ''))""";

    private static final String REQUIRED_SHA256 = """
            (SELECT encode(sha256(convert_to(script, 'UTF8')), 'hex')
             FROM catalog.required_script WHERE database_id = ?)""";

    /** @param isOutdated the branch lacks the required script, so only the tenant's password opens it */
    public record KeyBranch(String parentId, String keyName, boolean isOutdated) {

        /** Keys with the same name and parent share their branches, so that a new key can replace an old one. */
        public boolean belongsTo(ApiKey key) {
            return key.hasParent(parentId) && key.name().equals(keyName);
        }
    }

    private final CatalogSql sql;
    private final LoginCache logins;

    public KeyBranches(CatalogSql sql, LoginCache logins) {
        this.sql = sql;
        this.logins = logins;
    }

    /** Records a new branch, in the transaction that adds its row. */
    static void add(Connection connection, String databaseId, ApiKey key) throws SQLException {
        String parentId = key.parent().orElseThrow().id();
        lock(connection, parentId);
        String insert = "INSERT INTO catalog.key_branch VALUES (?, ?, ?, " + REQUIRED_SHA256 + ")";
        update(connection, insert, databaseId, parentId, key.name(), parentId);
    }

    /** Returns empty unless a branch key has created the database. */
    public CompletionStage<Optional<KeyBranch>> find(String databaseId) {
        String select = "SELECT b.parent_id, b.key_name, " + IS_OUTDATED
                + " FROM catalog.key_branch b JOIN catalog.database d ON d.id = b.database_id WHERE d.id = ?";
        return sql.ofDatabase(databaseId)
                .first(select, row -> new KeyBranch(row.getString(1), row.getString(2), row.getBoolean(3)), databaseId);
    }

    /** Returns the first 100 names of the parent's outdated branches. */
    public CompletionStage<List<String>> outdated(String parentId) {
        String select = "SELECT d.name FROM catalog.key_branch b JOIN catalog.database d ON d.id = b.database_id"
                + " WHERE b.parent_id = ? AND d.state <> 'deleting' AND " + IS_OUTDATED + " ORDER BY 1 LIMIT 100";
        return sql.ofDatabase(parentId).query(select, TEXT, parentId);
    }

    public CompletionStage<Optional<String>> requiredScript(String parentId) {
        return sql.ofDatabase(parentId)
                .first("SELECT script FROM catalog.required_script WHERE database_id = ?", TEXT, parentId);
    }

    /** Sets or removes the script, and completes when the Gateways know which branches are outdated. */
    public CompletionStage<Done> require(String parentId, Optional<String> script) {
        String mark = "UPDATE catalog.key_branch SET required_sha256 = " + REQUIRED_SHA256 + " WHERE parent_id = ?";
        return logins.change(sql.ofDatabase(parentId), connection -> {
                    lock(connection, parentId);
                    update(connection, "DELETE FROM catalog.required_script WHERE database_id = ?", parentId);
                    if (script.isPresent()) {
                        update(connection, "INSERT INTO catalog.required_script VALUES (?, ?)", parentId, script);
                    }
                    update(connection, mark, parentId, parentId);
                })
                .thenCompose(done -> logins.expiredEverywhere());
    }

    /** Runs a reset. If the branch was outdated, the result waits until no Gateway has that in its cache. */
    public <T> CompletionStage<T> reopening(String databaseId, Supplier<CompletionStage<T>> reset) {
        return find(databaseId)
                .thenCompose(branch -> branch.filter(KeyBranch::isOutdated).isEmpty()
                        ? reset.get()
                        : reset.get()
                                .whenComplete((result, failure) -> logins.written(failure))
                                .thenCompose(
                                        result -> logins.expiredEverywhere().thenApply(done -> result)));
    }

    /** Orders a new branch and a change of the script, so that the branch gets the newest digest. */
    private static void lock(Connection connection, String parentId) throws SQLException {
        if (!exists(connection, "SELECT FROM catalog.listed_database WHERE id = ? FOR NO KEY UPDATE", parentId)) {
            throw new CatalogConflict("the database was deleted during this request");
        }
    }
}
