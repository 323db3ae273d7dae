package io.spg99.catalog;

import io.spg99.catalog.access.ApiKeyRows;
import io.spg99.catalog.access.BrowserLogins;
import io.spg99.catalog.access.GrantRows;
import io.spg99.catalog.access.KeptAnswers;
import io.spg99.catalog.access.NodeTokenRows;
import io.spg99.catalog.access.NodeTokens;
import io.spg99.catalog.access.People;
import io.spg99.catalog.access.SignIns;
import io.spg99.catalog.access.TemporaryLoginRows;
import io.spg99.catalog.database.AllowedAddressRows;
import io.spg99.catalog.database.BranchPasswords;
import io.spg99.catalog.database.DatabaseCatalogAdapter;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.DatabaseSearch;
import io.spg99.catalog.database.DeletedRows;
import io.spg99.catalog.database.GroupRows;
import io.spg99.catalog.database.ImportRows;
import io.spg99.catalog.database.IntegrityRows;
import io.spg99.catalog.database.JobRows;
import io.spg99.catalog.database.KeyBranches;
import io.spg99.catalog.database.OperationRows;
import io.spg99.catalog.database.RepeatedDeletions;
import io.spg99.catalog.database.SiblingRows;
import io.spg99.catalog.database.StoredDatabases;
import io.spg99.catalog.database.SubscriberRows;
import io.spg99.catalog.database.TableRestoreRows;
import io.spg99.catalog.login.LoginDirectory;
import io.spg99.catalog.record.AuditRows;
import io.spg99.catalog.record.EventRows;
import io.spg99.catalog.record.LogRows;
import io.spg99.catalog.record.StatementRows;
import io.spg99.catalog.role.RoleLogins;
import io.spg99.catalog.role.SharedRoleRows;
import io.spg99.catalog.schema.AuditIndexes;
import io.spg99.catalog.schema.FormatRows;
import io.spg99.catalog.schema.Migrations;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.PlatformKeyRows;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogPing;
import io.spg99.catalog.sql.CatalogSettings;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.ClockRow;
import io.spg99.catalog.tenant.AccountRow;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.catalog.usage.MeterRows;
import io.spg99.catalog.usage.UsageRows;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.lifecycle.database.DatabaseCatalog;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.Clock;
import org.apache.pekko.serialization.Serialization;

/**
 * Opens the catalog of one installation, which is the schema {@code catalog} in PostgreSQL, and constructs the classes
 * of its tables. Only the wiring of a role sees this class. Every other class gets the tables that it needs. Only
 * opening and closing block.
 */
public final class Catalog implements AutoCloseable {

    private final CatalogSql sql;
    private final TenantRows tenants;
    private final DatabaseRows databases;
    private final BranchPasswords branchPasswords;
    private final JobRows jobs;
    private final ApiKeyRows apiKeys;
    private final TemporaryLoginRows sqlLogins;
    private final GrantRows grants;
    private final SignIns signIns;
    private final People people;
    private final EventRows events;
    private final LogRows logs;
    private final StatementRows statements;
    private final LoginDirectory logins;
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

    private Catalog(CatalogSql sql, CatalogSettings settings, MasterKey masterKey, SecureRandom random, Clock clock) {
        Secrets secrets = new Secrets(random);
        this.sql = sql;
        this.apiKeys = new ApiKeyRows(sql, secrets, clock);
        this.logins = new LoginDirectory(sql, apiKeys, clock, settings);
        this.tenants = new TenantRows(sql, masterKey, secrets, clock, logins);
        this.events = new EventRows(sql);
        this.logs = new LogRows(sql, clock);
        this.statements = new StatementRows(sql, clock);
        this.branchPasswords = new BranchPasswords(sql, masterKey, secrets, logins);
        this.jobs = new JobRows(sql, clock);
        this.databases = new DatabaseRows(sql, clock, logins, branchPasswords, jobs);
        this.sqlLogins = new TemporaryLoginRows(sql, secrets, clock, logins);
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
        CatalogSql sql = new CatalogSql(settings);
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

    /** Begins the part of the migration that runs while the platform serves. */
    public void buildMissingIndexes() {
        AuditIndexes.start(sql);
    }

    /** Tests read the statistics of the catalog's own connections through this. */
    CatalogSql sql() {
        return sql;
    }

    public TenantRows tenants() {
        return tenants;
    }

    public DatabaseRows databases() {
        return databases;
    }

    /** @param serialization the journal's serialization; the journal is in the same database as the catalog */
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

    public ApiKeyRows apiKeys() {
        return apiKeys;
    }

    public TemporaryLoginRows sqlLogins() {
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
