package io.spg99.catalog.secret;

import static io.spg99.catalog.sql.Queries.FLAG;
import static io.spg99.catalog.sql.Queries.one;
import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.CatalogUnavailable;
import io.spg99.catalog.sql.Queries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Records which master key and which CA the platform has, by their fingerprints. The record of the master key decides
 * which key seals: each transaction that seals reads it under a shared lock, and a rotation changes it under the
 * exclusive lock. So no secret is stored under the old key after that change, whatever a node believes.
 */
public final class PlatformKeyRows {

    private static final String ALL_ROWS = "true";

    /** Each is empty if that key was never rotated. */
    public record Fingerprints(Optional<String> masterKey, Optional<String> ca) {}

    /** @param serial in decimal digits. The other fields are those of the nodes' own records */
    public record RevokedCertificate(String serial, String node, long since, long expires) {}

    private final CatalogSql sql;
    private final MasterKey masterKey;

    public PlatformKeyRows(CatalogSql sql, MasterKey masterKey) {
        this.sql = sql;
        this.masterKey = masterKey;
    }

    /** Returns the keys with which this catalog seals and opens. */
    public MasterKey masterKey() {
        return masterKey;
    }

    public CompletionStage<Fingerprints> fingerprints() {
        return sql.transaction(PlatformKeyRows::fingerprints);
    }

    /** Also reads the catalog of an earlier release, which lacks the table. */
    public static Fingerprints fingerprints(Connection connection) throws SQLException {
        return hasTable(connection, "catalog.platform_key")
                ? new Fingerprints(
                        KeyFingerprints.read(connection, KeyFingerprints.MASTER_KEY),
                        KeyFingerprints.read(connection, KeyFingerprints.CA))
                : new Fingerprints(Optional.empty(), Optional.empty());
    }

    /**
     * Counts the secrets in use that this master key does not open. The record of the key does not tell, because a
     * rotation changes it before the secrets. Also reads the catalog of an earlier release, which may lack tables.
     *
     * @param connection should be in a transaction, because the driver otherwise fetches all rows at once
     */
    public static long unreadable(Connection connection, byte[] key) throws SQLException {
        long count = 0;
        for (SealedColumn column : SealedColumn.ALL) {
            if (hasTable(connection, column.table())) {
                String inUse = column.equals(SealedColumn.ANSWER)
                        ? "begun_at >= '%s'".formatted(ClusterClock.now().minus(SealedColumn.ANSWER_LIFETIME))
                        : ALL_ROWS;
                count += column.count(connection, inUse, key, false);
            }
        }
        return count;
    }

    /** Keeps revocations for a recovery, which has none of the nodes' disks. Repeating it is harmless. */
    public CompletionStage<Done> addRevoked(List<RevokedCertificate> certificates) {
        return sql.change(connection -> Queries.batch(
                connection,
                "INSERT INTO catalog.revoked_certificate VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING",
                certificates,
                one -> List.of(one.serial(), one.node(), one.since(), one.expires())));
    }

    /** Also reads the catalog of an earlier release, which lacks the table. */
    public static List<RevokedCertificate> revoked(Connection connection) throws SQLException {
        return hasTable(connection, "catalog.revoked_certificate")
                ? Queries.query(
                        connection,
                        "SELECT serial, node, since, expires FROM catalog.revoked_certificate",
                        row -> new RevokedCertificate(
                                row.getString(1), row.getString(2), row.getLong(3), row.getLong(4)))
                : List.of();
    }

    private static boolean hasTable(Connection connection, String table) throws SQLException {
        return one(connection, "SELECT to_regclass(?) IS NOT NULL", FLAG, table);
    }

    /**
     * Makes the new master key the one that seals, and seals every stored secret with it. Repeating it is harmless.
     * Fails with {@link CatalogConflict} if the catalog has a third key, and with {@link CatalogUnavailable} if a
     * transaction that seals does not end in time.
     */
    public CompletionStage<Done> replaceMasterKey(String old, String next) {
        return sql.transaction(connection -> {
                    KeyFingerprints.lockExclusively(connection);
                    if (!List.of(old, next)
                            .contains(KeyFingerprints.read(connection, KeyFingerprints.MASTER_KEY)
                                    .orElse(old))) {
                        throw overtaken();
                    }
                    return KeyFingerprints.write(connection, KeyFingerprints.MASTER_KEY, next);
                })
                .thenCompose(recorded -> resealAll(next));
    }

    /** Fails with {@link CatalogConflict} as soon as another key is the one that seals. */
    CompletionStage<Done> resealAll(String fingerprint) {
        CompletionStage<Done> done = completedStage(Done.getInstance());
        for (SealedColumn column : SealedColumn.ALL) {
            done = done.thenCompose(before -> reseal(column, column.start(), fingerprint));
        }
        return done;
    }

    /**
     * Completes with true if that master key is the one that seals, or if it opens a stored secret. It needs no lock:
     * once the record names a later key, no secret is stored under this one again.
     */
    public CompletionStage<Boolean> needs(byte[] key) {
        return sql.transaction(connection -> {
            if (KeyFingerprints.read(connection, KeyFingerprints.MASTER_KEY)
                    .map(MasterKey.fingerprint(key)::equals)
                    .orElse(true)) {
                return true;
            }
            for (SealedColumn column : SealedColumn.ALL) {
                if (column.count(connection, ALL_ROWS, key, true) > 0) {
                    return true;
                }
            }
            return false;
        });
    }

    private static CatalogConflict overtaken() {
        return new CatalogConflict("another rotation has replaced the master key: see 'spg99 rotate status'");
    }

    private CompletionStage<Done> reseal(SealedColumn column, List<String> after, String fingerprint) {
        return sql.transaction(connection -> {
                    // A request can outlive its rotation. It must not go back to the key that the next one deletes.
                    if (!KeyFingerprints.lockMasterKey(connection).equals(Optional.of(fingerprint))) {
                        throw overtaken();
                    }
                    return column.reseal(connection, after, masterKey, fingerprint);
                })
                .thenCompose(last -> last.map(row -> reseal(column, row, fingerprint))
                        .orElseGet(() -> completedStage(Done.getInstance())));
    }

    public CompletionStage<Done> replaceCa(String next) {
        return sql.transaction(connection -> KeyFingerprints.write(connection, KeyFingerprints.CA, next));
    }

    /**
     * Records both keys whatever the catalog had. Secrets that were sealed with another key stay unreadable. Fails with
     * {@link CatalogUnavailable} if a transaction that seals does not end in time.
     */
    public CompletionStage<Done> overwrite(String masterKeyFingerprint, String caFingerprint) {
        return sql.transaction(connection -> {
            KeyFingerprints.lockExclusively(connection);
            KeyFingerprints.write(connection, KeyFingerprints.MASTER_KEY, masterKeyFingerprint);
            return KeyFingerprints.write(connection, KeyFingerprints.CA, caFingerprint);
        });
    }
}
