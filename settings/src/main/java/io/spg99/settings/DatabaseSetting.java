package io.spg99.settings;

import static io.spg99.settings.Rule.Trait.FIXED;
import static io.spg99.settings.Rule.Trait.FOR_BRANCH_KEYS;
import static io.spg99.settings.Rule.Trait.GUARDED_WHEN_ON;
import static io.spg99.settings.Rule.Trait.INHERITED;
import static io.spg99.settings.Rule.Trait.TENANTS_ONLY_LOWER;
import static io.spg99.settings.SettingGroup.COMPUTE;
import static io.spg99.settings.SettingGroup.CONNECTIONS;
import static io.spg99.settings.SettingGroup.DELETION;
import static io.spg99.settings.SettingGroup.LIMITS;
import static io.spg99.settings.SettingGroup.OTHER;
import static io.spg99.settings.SettingGroup.POSTGRES;
import static io.spg99.settings.SettingGroup.REPLICATION;
import static io.spg99.settings.ValueType.Choice.PROFILE;

import io.spg99.settings.Rule.Guard;
import io.spg99.settings.Rule.OldestFormat;
import io.spg99.settings.Rule.WidensAccess;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Declares each setting of a database: its group, its type, its default, a sentence for help pages, and its rules. The API,
 * OpenAPI, the audit log, the client and the Console follow from this list. The names are public and stored, so never
 * rename a constant. CONTRIBUTING.md shows how to add one.
 */
@SuppressWarnings("ImmutableEnumChecker") // Types and rules are records with unmodifiable lists.
public enum DatabaseSetting {
    SIZE(
            COMPUTE,
            PROFILE,
            DatabaseSetting.DERIVED,
            "The size (default: L1, or the smallest size for autoscaling).",
            FOR_BRANCH_KEYS),
    IDLE_TIMEOUT(
            COMPUTE,
            new ValueType.Timeout(),
            "5m",
            "Stop the database after this long without use: 30s, 5m, 1h, never.",
            FOR_BRANCH_KEYS),
    MIN_PROFILE(
            COMPUTE,
            PROFILE,
            DatabaseSetting.DERIVED,
            "The smallest size for autoscaling (default: the size).",
            FOR_BRANCH_KEYS),
    MAX_PROFILE(
            COMPUTE,
            PROFILE,
            DatabaseSetting.DERIVED,
            "The largest size for autoscaling (default: L5).",
            FOR_BRANCH_KEYS),
    AUTOSCALE(COMPUTE, new ValueType.Flag(), "false", "Whether the size follows the load.", FOR_BRANCH_KEYS),
    POOL_MODE(
            CONNECTIONS,
            new ValueType.Choice(List.of("transaction", "session")),
            "transaction",
            "How long a client keeps a server connection, from its next login.",
            INHERITED,
            FOR_BRANCH_KEYS),
    ROLE_POOL_MODE(
            CONNECTIONS,
            new ValueType.Choice(List.of("transaction", "session")),
            "session",
            "The pool mode of roles other than the owner, from their next login.",
            INHERITED,
            FOR_BRANCH_KEYS),
    ALLOWED_ADDRESSES(
            CONNECTIONS,
            new ValueType.Addresses(),
            "any",
            "The client addresses or CIDR ranges, with commas; or any.",
            INHERITED,
            new WidensAccess("admits more addresses")),
    LOGICAL_REPLICATION(
            REPLICATION,
            new ValueType.Flag(),
            "false",
            "Whether consumers may stream changes. Off drops all slots.",
            new Guard("can_scale", "drops all slots"),
            new WidensAccess("lets consumers read all changes")),
    REPLICAS(REPLICATION, new ValueType.Count(5), "0", "The most read replicas that may run: 0 to 5."),
    STANDBY(
            REPLICATION,
            new ValueType.Flag(),
            "false",
            "Whether a second server follows, and takes over after a crash."),
    MAX_STORAGE_BYTES(
            LIMITS,
            ByteLimit.SIZE,
            "none",
            "The most that tables and indexes may take: 10GB, 512MiB, none.",
            INHERITED,
            FOR_BRANCH_KEYS,
            TENANTS_ONLY_LOWER),
    MAX_WAL_RATE(
            LIMITS,
            ByteLimit.RATE,
            "none",
            "The most WAL that the database may write: 20MB/s, none.",
            INHERITED,
            FOR_BRANCH_KEYS,
            TENANTS_ONLY_LOWER),
    HISTORY_RETENTION(
            DELETION,
            new ValueType.Period(),
            "1d",
            "How far back it can be restored: 0, 12h, up to 35d.",
            FOR_BRANCH_KEYS,
            new Guard("can_delete", "deletes older history")),
    POINT_SCHEDULE(
            DELETION,
            new PointSchedule.Type(),
            PointSchedule.NONE,
            "The restore points to keep: daily=7,weekly=4,monthly=12; or none.",
            new Guard("can_delete", "deletes scheduled restore points")),
    EXPIRES_AT(
            DELETION,
            new ValueType.Expiry(),
            "never",
            "When it is deleted: a time, a duration such as 2d, or never.",
            FOR_BRANCH_KEYS,
            new Guard("can_delete", "deletes the database at that time")),
    SQL_MANAGED(
            DELETION,
            new ValueType.Flag(),
            "false",
            "Whether SQL in the tenant's other databases may drop or rename it.",
            GUARDED_WHEN_ON,
            new Guard("can_delete", "lets SQL drop the database"),
            new WidensAccess("lets SQL rename the database")),
    SHARED_ROLES(
            CONNECTIONS,
            new ValueType.Flag(),
            "false",
            "Whether it has the roles of the tenant's database postgres.",
            new WidensAccess("admits more roles")),
    JOBS(
            POSTGRES,
            new ValueType.Flag(),
            "true",
            "Whether scheduled jobs run. It is off in a branch and after a restore.",
            FOR_BRANCH_KEYS,
            GUARDED_WHEN_ON,
            new Guard("can_create_db", "runs the jobs' commands")),
    OUTGOING_CONNECTIONS(
            CONNECTIONS,
            new ValueType.Flag(),
            "true",
            "Whether it may connect to other servers. It is off in a branch.",
            new Guard("can_delete", "removes the passwords for other servers"),
            new WidensAccess("lets the database reach other servers"),
            new OldestFormat(18)),
    PROTECTED(
            DELETION,
            new ValueType.Flag(),
            "false",
            "Whether every deletion, expiry, reset and rename is refused.",
            new Guard("can_delete", "allows its deletion")),
    LOCALE(
            POSTGRES,
            new SortOrder(),
            SortOrder.CODE_POINTS,
            "The sort order of text, fixed at creation: C.UTF-8, en-US, de.",
            INHERITED,
            FIXED,
            FOR_BRANCH_KEYS),
    LC_CTYPE(
            POSTGRES,
            new ValueType.Choice(List.of(SortOrder.CODE_POINTS, "C")),
            SortOrder.CODE_POINTS,
            "With C, only ASCII letters count as letters. It is fixed at creation.",
            INHERITED,
            FIXED,
            FOR_BRANCH_KEYS),
    PRELOAD_LIBRARIES(
            POSTGRES,
            new LibraryNames(),
            LibraryNames.NONE,
            "The libraries that the server preloads, with commas; or none.",
            INHERITED,
            new WidensAccess("changes what the server runs and logs")),
    LABELS(
            OTHER,
            new Labels.Type(),
            Labels.NONE_TEXT,
            "Labels by which lists select it, such as plan=pro. A branch inherits none.",
            new OldestFormat(18));

    /** This value resets any setting to the value of a new database. */
    public static final String RESET = "default";

    /** The default of a setting that depends on the database's other settings. It has no name but that of a reset. */
    public static final String DERIVED = RESET;

    public static final List<DatabaseSetting> ALL = List.of(values());

    private final String field = name().toLowerCase(Locale.ROOT);
    private final SettingGroup group;
    private final ValueType type;
    private final String defaultValue;
    private final String description;
    private final List<Rule> rules;

    DatabaseSetting(SettingGroup group, ValueType type, String defaultValue, String description, Rule... rules) {
        this.group = group;
        this.type = type;
        this.defaultValue = defaultValue;
        this.description = description;
        this.rules = List.of(rules);
    }

    public static Optional<DatabaseSetting> named(String field) {
        return ALL.stream().filter(setting -> setting.field.equals(field)).findFirst();
    }

    public static boolean isReset(String text) {
        return text.strip().equalsIgnoreCase(RESET);
    }

    /** Returns {@code others}, followed by the names of all settings. */
    public static List<String> fieldsAnd(String... others) {
        return Stream.concat(Stream.of(others), ALL.stream().map(DatabaseSetting::field))
                .toList();
    }

    /** The name in the API, in a file of {@code spg99 apply} and in storage. */
    public String field() {
        return field;
    }

    public SettingGroup group() {
        return group;
    }

    public ValueType type() {
        return type;
    }

    /** A database that stores no value has this one, so it must never change after a release. */
    public String defaultValue() {
        return defaultValue;
    }

    /** If the platform's configuration has this path, its value replaces the default for new databases. */
    public String defaultPath() {
        return "spg99.lifecycle.default-" + field.replace('_', '-');
    }

    /** Returns the value under this setting's name, or else the default. */
    public String valueIn(Map<String, String> values) {
        return values.getOrDefault(field, defaultValue);
    }

    public String description() {
        return description;
    }

    public List<Rule> rules() {
        return rules;
    }

    public boolean is(Rule.Trait trait) {
        return rules.contains(trait);
    }

    public Optional<Integer> oldestFormat() {
        return rule(OldestFormat.class).map(OldestFormat::number);
    }

    public boolean isGuarded() {
        return rule(Guard.class).isPresent() || rule(WidensAccess.class).isPresent();
    }

    /** Returns the guard that applies to this change of an existing database. */
    public Optional<Guard> guard(String before, String after) {
        return rule(Guard.class)
                .filter(guard -> is(GUARDED_WHEN_ON) ? type.isLower(before, after) : type.isLower(after, before));
    }

    /**
     * Returns the guard that applies if this change of an existing database may widen the access to it. Each change of
     * the addresses may, because only the server can compare ranges.
     */
    public Optional<Guard> accessGuard(String before, String after) {
        return rule(WidensAccess.class)
                .filter(rule -> type.isLower(before, after))
                .map(WidensAccess::guard);
    }

    /** Returns the guard that applies to creating a database with this value. */
    public Optional<Guard> guardAtCreation(String value) {
        return is(GUARDED_WHEN_ON) ? guard(defaultValue, value) : Optional.empty();
    }

    /** Returns why an existing database cannot get the value {@code after}, or empty if it can. */
    public Optional<String> obstacle(String before, String after) {
        return is(FIXED) && !before.equals(after)
                ? Optional.of("%s is %s and cannot be changed: create a database with %s %s, and import the data"
                        .formatted(field, before, field, after))
                : Optional.empty();
    }

    private <R extends Rule> Optional<R> rule(Class<R> kind) {
        return rules.stream().filter(kind::isInstance).map(kind::cast).findFirst();
    }
}
