package io.spg99.lifecycle.catalog;

import io.spg99.gateway.login.TenantDirectory;
import io.spg99.lifecycle.database.DatabaseCatalog;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.Clock;
import org.apache.pekko.serialization.Serialization;

/**
 * Opens the catalog of one installation, which is the schema {@code catalog} in PostgreSQL, and constructs the classes
 * of its tables. Only the wiring of a role sees this class. Every other class gets the tables that it needs. Nothing here
 * blocks but open and close.
 */
public final class Catalog implements AutoCloseable {

    private final Sql sql;
    private final Tenants tenants;
    private final DatabaseRows databases;
    private final BranchPasswords branchPasswords;
    private final JobRows jobs;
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
        this.apiKeys = new ApiKeys(sql, secrets, clock);
        this.logins = new TenantLogins(sql, apiKeys, clock, settings);
        this.tenants = new Tenants(sql, masterKey, secrets, clock, logins);
        this.events = new EventRows(sql);
        this.logs = new LogRows(sql, clock);
        this.statements = new StatementRows(sql, clock);
        this.branchPasswords = new BranchPasswords(sql, masterKey, secrets, logins);
        this.jobs = new JobRows(sql, clock);
        this.databases = new DatabaseRows(sql, clock, logins, branchPasswords, jobs);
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
            sql.migrate(Migrations::run);
            Catalog catalog = new Catalog(sql, settings, masterKey, random, clock);
            catalog.account().addIfMissing(clock).toCompletableFuture().join();
            return catalog;
        } catch (SQLException | RuntimeException e) {
            sql.close();
            throw e;
        }
    }

    /** Tests read the statistics of the catalog's own connections through this. */
    Sql sql() {
        return sql;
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

    public JobRows jobs() {
        return jobs;
    }

    public SubscriberRows subscribers() {
        return new SubscriberRows(sql);
    }

    public AccountRow account() {
        return new AccountRow(sql);
    }

    public FormatRows formats() {
        return new FormatRows(sql);
    }

    public CatalogPing ping() {
        return new CatalogPing(sql);
    }

    /** Returns the Gateways' port to the catalog. */
    public TenantDirectory directory() {
        return logins;
    }

    /** Returns the Database actors' port to the catalog. */
    public DatabaseCatalog forDatabases() {
        return new DatabaseCatalogAdapter(
                databases, events, new RoleLogins(sql, logins), roles(), subscribers(), jobs, logs, statements);
    }

    @Override
    public void close() {
        sql.close();
    }
}
