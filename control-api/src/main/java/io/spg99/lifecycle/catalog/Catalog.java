package io.spg99.lifecycle.catalog;

import io.spg99.gateway.login.TenantDirectory;
import io.spg99.gateway.wire.SqlError;
import java.net.SocketAddress;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.serialization.Serialization;

/** The catalog of one installation, in PostgreSQL (schema {@code catalog}). Nothing here blocks but open and close. */
public final class Catalog implements AutoCloseable {

    private final Sql sql;
    private final Tenants tenants;
    private final DatabaseRows databases;
    private final BranchPasswords branchPasswords;
    private final ApiKeys apiKeys;
    private final SqlLogins sqlLogins;
    private final GrantRows grants;
    private final SignIns signIns;
    private final People people;
    private final EventRows events;
    private final LogRows logs;
    private final StatementRows statements;
    private final TenantLogins logins;
    private final DatabaseSearch search;
    private final KeptAnswers answers;
    private final BrowserLogins browsers;
    private final PlatformKeyRows platformKeys;
    private final UsageRows usage;
    private final MeterRows metrics;
    private final NodeTokens nodeTokens;
    private final IntegrityRows integrity;
    private final ImportRows imports;
    private final ClockRow clock;

    private Catalog(Sql sql, CatalogSettings settings, MasterKey masterKey, SecureRandom random, Clock clock) {
        Secrets secrets = new Secrets(random);
        this.sql = sql;
        this.logins = new TenantLogins(sql, clock, settings);
        this.tenants = new Tenants(sql, masterKey, secrets, clock, logins);
        this.events = new EventRows(sql);
        this.logs = new LogRows(sql, clock);
        this.statements = new StatementRows(sql, clock);
        this.branchPasswords = new BranchPasswords(sql, masterKey, secrets, logins);
        this.databases = new DatabaseRows(sql, clock, logins, branchPasswords, events, logs, statements);
        this.apiKeys = new ApiKeys(sql, secrets, clock);
        this.sqlLogins = new SqlLogins(sql, secrets, clock, logins);
        this.imports = new ImportRows(sql, clock, logins);
        this.grants = new GrantRows(sql, secrets, clock, logins);
        this.signIns = new SignIns(sql, secrets, clock);
        this.people = new People(sql, clock, logins);
        this.search = new DatabaseSearch(sql);
        this.answers = new KeptAnswers(sql, masterKey, clock);
        this.browsers = new BrowserLogins(sql, masterKey, secrets, clock);
        this.platformKeys = new PlatformKeyRows(sql, masterKey);
        this.usage = new UsageRows(sql, clock);
        this.metrics = new MeterRows(sql, usage, clock);
        this.nodeTokens = new NodeTokenRows(sql, clock);
        this.integrity = new IntegrityRows(sql, clock);
        this.clock = new ClockRow(sql, clock);
    }

    /**
     * Connects and brings the tables up to date. Blocks.
     *
     * @throws SQLException if PostgreSQL cannot be reached or its tables are newer than this program
     */
    public static Catalog open(CatalogSettings settings, MasterKey masterKey, SecureRandom random, Clock clock)
            throws SQLException {
        Sql sql = new Sql(settings);
        try {
            sql.migrate();
            Catalog catalog = new Catalog(sql, settings, masterKey, random, clock);
            catalog.ensureAccount(clock).toCompletableFuture().join();
            return catalog;
        } catch (SQLException | RuntimeException e) {
            sql.close();
            throw e;
        }
    }

    /** Of the tables that are there. */
    public static int version(Connection connection) throws SQLException {
        return Migrations.version(connection);
    }

    /** Makes the tables of that version, for the content of older ones; {@link #open} does the rest. */
    public static void migrateTo(int version, Connection connection) throws SQLException {
        Migrations.run(connection, version);
    }

    /**
     * Raises the catalog's version, so that programs without this format refuse to start on it. It cannot be undone,
     * and repeating it is harmless. {@link UpgradeGate} also checks the members.
     */
    public CompletionStage<Done> require(Format format) {
        return sql.change(connection -> Migrations.record(connection, format));
    }

    /** Whether programs without this format refuse to start. */
    public CompletionStage<Boolean> requires(Format format) {
        return sql.transaction(connection -> version(connection) >= format.catalogVersion());
    }

    private CompletionStage<Done> ensureAccount(Clock clock) {
        return sql.update("""
                INSERT INTO catalog.account (id, plan, created_at) VALUES (?, 'standard_payg', ?)
                ON CONFLICT (id) DO NOTHING""", Account.ONLY, clock.instant());
    }

    /** For tests that read the statistics of the catalog's own connections. */
    Sql sql() {
        return sql;
    }

    /** For tests that look at the cache of logins. */
    TenantLogins logins() {
        return logins;
    }

    public Tenants tenants() {
        return tenants;
    }

    public DatabaseRows databases() {
        return databases;
    }

    /** @param serialization that of the journal, which is in the same database as the catalog */
    public StoredDatabases storedDatabases(Serialization serialization) {
        return new StoredDatabases(sql, serialization);
    }

    public BranchPasswords branchPasswords() {
        return branchPasswords;
    }

    public DeletedRows deleted() {
        return new DeletedRows(sql, logins);
    }

    public RepeatedDeletions repeatedDeletions() {
        return new RepeatedDeletions(sql);
    }

    public GroupRows groups() {
        return new GroupRows(sql);
    }

    public ImportRows imports() {
        return imports;
    }

    public AllowedAddressRows allowedAddresses() {
        return new AllowedAddressRows(sql, logins);
    }

    public SiblingRows siblings() {
        return new SiblingRows(sql, logins);
    }

    public SharedRoleRows roles() {
        return new SharedRoleRows(sql, logins);
    }

    public KeyBranches keyBranches() {
        return new KeyBranches(sql, logins);
    }

    public ApiKeys apiKeys() {
        return apiKeys;
    }

    public SqlLogins sqlLogins() {
        return sqlLogins;
    }

    public GrantRows grants() {
        return grants;
    }

    public SignIns signIns() {
        return signIns;
    }

    public People people() {
        return people;
    }

    public EventRows events() {
        return events;
    }

    public AuditRows audit() {
        return new AuditRows(sql);
    }

    public LogRows logs() {
        return logs;
    }

    public StatementRows statements() {
        return statements;
    }

    public DatabaseSearch search() {
        return search;
    }

    public KeptAnswers answers() {
        return answers;
    }

    public BrowserLogins browsers() {
        return browsers;
    }

    public ClockRow clock() {
        return clock;
    }

    public PlatformKeyRows platformKeys() {
        return platformKeys;
    }

    public UsageRows usage() {
        return usage;
    }

    public MeterRows metrics() {
        return metrics;
    }

    public TableRestoreRows tableRestores() {
        return new TableRestoreRows(sql);
    }

    public OperationRows operations() {
        return new OperationRows(sql);
    }

    public IntegrityRows integrity() {
        return integrity;
    }

    public NodeTokens nodeTokens() {
        return nodeTokens;
    }

    /** For Gateways. */
    public TenantDirectory directory() {
        return new TenantDirectory() {
            @Override
            public CompletionStage<Optional<Tenant>> find(String pgUser) {
                return logins.find(pgUser, "");
            }

            @Override
            public CompletionStage<Optional<Tenant>> find(String user, String database) {
                return logins.find(user, database);
            }

            @Override
            public CompletionStage<Optional<SqlError>> open(Tenant role, String database, SocketAddress client) {
                return logins.whyNotIn(role, database);
            }

            @Override
            public void admitted(String user, Tenant role, String database) {
                logins.admitted(user, role, database);
            }

            @Override
            public CompletionStage<Set<String>> validLogins(Set<String> ids) {
                return logins.valid(ids);
            }

            @Override
            public CompletionStage<Boolean> isAdministrator(String apiKey) {
                return apiKeys.find(apiKey)
                        .thenApply(found -> found.filter(key -> key.scope() == Scope.GLOBAL && key.mayAll())
                                .isPresent());
            }
        };
    }

    public CompletionStage<Account> account() {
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

    /** Replaces what is known of whom to write to. */
    public CompletionStage<Account> contact(Optional<String> email, Optional<String> name, Optional<String> company) {
        String update = "UPDATE catalog.account SET email = ?, name = ?, company = ? WHERE id = ?";
        return sql.update(update, email, name, company, Account.ONLY).thenCompose(done -> account());
    }

    /** Fails unless the catalog answers and its commits end. It is for health checks, and writes no WAL. */
    public CompletionStage<Done> ping() {
        return ping(Duration.ofSeconds(10));
    }

    /** Older commits do not count, because one backend that hangs for ever does not stop the others. */
    CompletionStage<Done> ping(Duration commitLimit) {
        return sql.change(connection -> {
            long hanging = Queries.one(connection, """
                    SELECT count(*) FROM pg_stat_activity
                    WHERE datname = current_database() AND state = 'active' AND query = 'COMMIT'
                      AND query_start BETWEEN now() - interval '2 minutes' AND now() - ? * interval '1 millisecond'
                    """, Queries.NUMBER, commitLimit.toMillis());
            if (hanging > 0) {
                throw new SQLException("its commits do not end");
            }
        });
    }

    @Override
    public void close() {
        sql.close();
    }
}
