package io.spg99.catalog.tenant;

import io.spg99.catalog.sql.CatalogSql;
import java.time.Clock;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Stores the catalog's only account. */
public final class AccountRow {

    private final CatalogSql sql;

    public AccountRow(CatalogSql sql) {
        this.sql = sql;
    }

    public CompletionStage<Done> addIfMissing(Clock clock) {
        return sql.update("""
                INSERT INTO catalog.account (id, plan, created_at) VALUES (?, 'standard_payg', ?)
                ON CONFLICT (id) DO NOTHING""", Account.ONLY, clock.instant());
    }

    public CompletionStage<Account> read() {
        return sql.one(
                "SELECT id, plan, email, name, company, created_at FROM catalog.account WHERE id = ?",
                row -> new Account(
                        row.getString(1),
                        row.getString(2),
                        Optional.ofNullable(row.getString(3)),
                        Optional.ofNullable(row.getString(4)),
                        Optional.ofNullable(row.getString(5)),
                        row.getTimestamp(6).toInstant()),
                Account.ONLY);
    }

    /** Replaces the account's contact details. */
    public CompletionStage<Account> contact(Optional<String> email, Optional<String> name, Optional<String> company) {
        String update = "UPDATE catalog.account SET email = ?, name = ?, company = ? WHERE id = ?";
        return sql.update(update, email, name, company, Account.ONLY).thenCompose(done -> read());
    }
}
