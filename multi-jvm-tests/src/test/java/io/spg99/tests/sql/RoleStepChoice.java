package io.spg99.tests.sql;

import static io.spg99.tests.sql.StockRoles.APP;
import static io.spg99.tests.sql.StockRoles.OF_APP;
import static io.spg99.tests.sql.StockRoles.OF_POSTGRES;
import static io.spg99.tests.sql.StockRoles.POSTGRES;

import io.spg99.tests.sql.RoleStep.Query;
import io.spg99.tests.sql.StockRoles.Login;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Chooses the statements of one {@link RoleStep}. Most are valid, and the others must fail as on the stock server. */
final class RoleStepChoice {

    static final List<String> PASSWORDS = List.of("one", "two", "three");
    static final List<String> CREATED_DATABASES = List.of("shop", "blog", "wiki");
    static final String WITH_HANDLER = "DO $$ BEGIN %s; EXCEPTION WHEN duplicate_object THEN NULL; END $$";

    private static final List<String> TABLES = List.of("item", "note");
    private static final Query FAILURE = Query.of("DO $fail$ BEGIN RAISE division_by_zero; END $fail$");

    private enum Shape {
        ALONE,
        ONE_QUERY,
        DO_BLOCK,
        HANDLER,
        COMMIT,
        SAVEPOINT,
        ROLLBACK,
        FAILED_TRANSACTION,
        FAILED_QUERY,
        CRASH
    }

    private enum Kind {
        CREATE_ROLE,
        ALTER_ROLE,
        PASSWORD,
        RENAME_ROLE,
        DROP_ROLE,
        MEMBERSHIP,
        TABLE_PRIVILEGE,
        TABLE_OWNER,
        OWNED,
        DATABASE_PRIVILEGE,
        DATABASE_OWNER,
        DATABASE_DEFAULT,
        CREATE_DATABASE,
        RENAME_DATABASE,
        DROP_DATABASE
    }

    private final Random random;
    private final StockRoles stock;
    private final Login login;
    private final Shape shape;

    /** The statements so far. Some choices rely on what the stock server had before the step. */
    private final List<Query> chosen = new ArrayList<>();

    private RoleStepChoice(Random random, StockRoles stock, Login login) {
        this.random = random;
        this.stock = stock;
        this.login = login;
        this.shape = random.nextInt(3) == 0 ? Shape.ALONE : any(List.of(Shape.values()));
    }

    static RoleStep next(Random random, StockRoles stock, Login login) {
        return new RoleStepChoice(random, stock, login).step();
    }

    private RoleStep step() {
        int count = shape == Shape.ALONE ? 2 + random.nextInt(3) : 1 + random.nextInt(3);
        while (chosen.size() < count) {
            boolean last = chosen.size() == count - 1;
            statement(any(random.nextBoolean() ? List.of(Kind.values()) : likelyKinds()), last)
                    .ifPresent(chosen::add);
        }
        List<Query> allButLast = chosen.subList(0, count - 1);
        List<Query> queries = switch (shape) {
            case ALONE -> chosen;
            case ONE_QUERY -> List.of(Query.joined("%s", chosen));
            case FAILED_QUERY -> List.of(Query.joined("%s; " + FAILURE.sql(), chosen));
            case DO_BLOCK -> List.of(Query.joined("DO $$ BEGIN %s; END $$", chosen));
            case HANDLER -> List.of(Query.joined(WITH_HANDLER, chosen));
            case COMMIT -> inTransaction(chosen, Query.of("COMMIT"));
            case ROLLBACK -> inTransaction(chosen, Query.of("ROLLBACK"));
            case FAILED_TRANSACTION -> inTransaction(chosen, FAILURE, Query.of("COMMIT"));
            case CRASH -> inTransaction(chosen);
            case SAVEPOINT ->
                inTransaction(
                        allButLast,
                        Query.of("SAVEPOINT last"),
                        chosen.getLast(),
                        Query.of(undoesLast() ? "ROLLBACK TO last" : "RELEASE last"),
                        Query.of("COMMIT"));
        };
        return new RoleStep(login, List.copyOf(queries), shape == Shape.CRASH);
    }

    /** Most statements of an ordinary role would only be denied. */
    private List<Kind> likelyKinds() {
        if (isTenant() || login.role().equals(StockRoles.MANAGER)) {
            return List.of(
                    Kind.CREATE_ROLE,
                    Kind.CREATE_ROLE,
                    Kind.DROP_ROLE,
                    Kind.PASSWORD,
                    Kind.TABLE_PRIVILEGE,
                    Kind.MEMBERSHIP);
        }
        return List.of(Kind.PASSWORD, Kind.DATABASE_PRIVILEGE, Kind.CREATE_DATABASE);
    }

    private static List<Query> inTransaction(List<Query> statements, Query... end) {
        return Stream.of(List.of(Query.of("BEGIN")), statements, List.of(end))
                .flatMap(List::stream)
                .toList();
    }

    private boolean undoesLast() {
        return switch (shape) {
            case ROLLBACK, FAILED_TRANSACTION, FAILED_QUERY, CRASH -> true;
            case SAVEPOINT -> chosen.size() != 2 || chosen.getLast().onStock().contains("model.nothing");
            case ALONE, ONE_QUERY, DO_BLOCK, HANDLER, COMMIT -> false;
        };
    }

    /** Returns empty if this step cannot have such a statement. */
    private Optional<Query> statement(Kind kind, boolean last) {
        String role = role();
        String database = database();
        return switch (kind) {
            case CREATE_ROLE -> createRole(last);
            case ALTER_ROLE ->
                sql(
                        "ALTER ROLE %s %s",
                        role,
                        any(List.of(
                                "LOGIN",
                                "LOGIN VALID UNTIL 'infinity'",
                                "NOLOGIN",
                                "CREATEDB",
                                "NOCREATEDB",
                                "VALID UNTIL '2001-01-01'",
                                "SET work_mem = '5MB'",
                                "RESET ALL")));
            case PASSWORD ->
                sql("ALTER ROLE %s PASSWORD %s", role, random.nextInt(8) == 0 ? "NULL" : "'" + any(PASSWORDS) + "'");
            case RENAME_ROLE ->
                sql("ALTER ROLE %s RENAME TO %s", role, mostly(known(family(role)), name -> !stock.exists(name)));
            case DROP_ROLE ->
                when(
                        isFirstDatabaseOf(role)
                                || login.database().equals(POSTGRES)
                                || (OF_POSTGRES.contains(role) && random.nextInt(4) == 0),
                        Optional.of(Query.dropRole(role)));
            case MEMBERSHIP ->
                sql(
                        grantOrRevoke("%s"),
                        mostly(OF_POSTGRES, group -> stock.exists(group) && !group.equals(role)),
                        role);
            case TABLE_PRIVILEGE -> sql(grantOrRevoke("SELECT ON %s"), any(TABLES), role);
            case TABLE_OWNER -> sql("ALTER TABLE %s OWNER TO %s", any(TABLES), role);
            case OWNED ->
                when(
                        chosen.isEmpty()
                                && (last || isTenant())
                                && !stock.hasRightsOnOtherDatabase(role, login.database()),
                        random.nextInt(3) == 0
                                ? sql("DROP OWNED BY %s", role)
                                : sql("REASSIGN OWNED BY %s TO %s", role, stock.tenantUser()));
            case DATABASE_PRIVILEGE -> databasePrivilege(database, role);
            case DATABASE_OWNER -> sql("ALTER DATABASE %s OWNER TO %s", database, role);
            case DATABASE_DEFAULT ->
                when(
                        random.nextBoolean(),
                        sql(
                                "ALTER ROLE %s IN DATABASE %s SET work_mem = '%dMB'",
                                role, database, 6 + random.nextInt(2)));
            case CREATE_DATABASE -> ofWholeDatabase(createDatabase(role));
            case RENAME_DATABASE ->
                when(
                        !database.equals(APP) && random.nextBoolean(),
                        ofWholeDatabase(sql("ALTER DATABASE %s RENAME TO %s", database, newDatabase())));
            case DROP_DATABASE ->
                when(!database.equals(APP) && random.nextBoolean(), ofWholeDatabase(sql("DROP DATABASE %s", database)));
        };
    }

    /** In another database than its first, the statement must find the role, because it would create a second one. */
    private Optional<Query> createRole(boolean last) {
        List<String> names =
                known(Stream.concat(OF_POSTGRES.stream(), OF_APP.stream()).toList());
        String role = mostly(names, name -> isFirstDatabaseOf(name) != stock.exists(name));
        boolean password = random.nextInt(4) > 0;
        String create = password
                ? "CREATE USER %s%s PASSWORD '%s'"
                        .formatted(role, random.nextInt(3) == 0 ? " CREATEDB" : "", any(PASSWORDS))
                : "CREATE ROLE " + role;
        if (isFirstDatabaseOf(role)) {
            // The creator becomes a member, and no role of app may be a group.
            return when(OF_POSTGRES.contains(role) || isTenant(), sql(create));
        }
        if (!stock.exists(role) || hasChosen("DROP ROLE") || hasChosen(" RENAME ")) {
            return Optional.empty();
        }
        boolean received = OF_APP.contains(role) && !login.database().equals(POSTGRES);
        if (!received || !password || !isTenant() || shape == Shape.HANDLER) {
            return when(received || random.nextInt(4) == 0, sql(create));
        }
        return when(last && (shape == Shape.SAVEPOINT || undoesLast()), Optional.of(Query.withoutEffect(create)));
    }

    /** The tenant's user connects with the owner's privilege, and SPG99 would give it another. */
    private Optional<Query> databasePrivilege(String database, String role) {
        return switch (random.nextInt(5)) {
            case 0 -> sql(grantOrRevoke("CONNECT ON DATABASE %s"), database, "PUBLIC");
            case 1 ->
                when(
                        !stock.owns(role, database) && !hasChosen(" DATABASE ") && !hasChosen(" RENAME "),
                        sql("REVOKE ALL ON DATABASE %s FROM %s", database, role));
            default -> sql("GRANT %s ON DATABASE %s TO %s", any(List.of("ALL", "CONNECT", "CREATE")), database, role);
        };
    }

    /** A copy of app would have second roles of the same names. */
    private Optional<Query> createDatabase(String owner) {
        String template = database();
        boolean copies = random.nextBoolean() && !template.equals(APP);
        return when(
                stock.databases().size() < 4 || random.nextInt(4) == 0,
                sql(
                        "CREATE DATABASE %s%s%s",
                        newDatabase(),
                        random.nextBoolean() ? " OWNER " + owner : "",
                        copies ? " TEMPLATE " + template : ""));
    }

    /** These fail in a transaction, and they change which databases the later statements of a step would find. */
    private Optional<Query> ofWholeDatabase(Optional<Query> statement) {
        return when(shape == Shape.ALONE || random.nextInt(6) == 0, statement);
    }

    private String grantOrRevoke(String what) {
        return random.nextInt(3) == 0 ? "REVOKE " + what + " FROM %s" : "GRANT " + what + " TO %s";
    }

    private String role() {
        List<String> names =
                known(Stream.concat(OF_POSTGRES.stream(), OF_APP.stream()).toList());
        List<String> named =
                names.stream().filter(name -> hasChosen(" " + name)).toList();
        if (!named.isEmpty() && random.nextBoolean()) {
            return any(named);
        }
        return names.contains(login.role()) && random.nextInt(3) == 0 ? login.role() : mostly(names, stock::exists);
    }

    private String database() {
        List<String> names =
                Stream.concat(Stream.of(APP), CREATED_DATABASES.stream()).toList();
        return mostly(names, stock.databases()::contains);
    }

    private String newDatabase() {
        return mostly(CREATED_DATABASES, name -> !stock.databases().contains(name));
    }

    private List<String> known(List<String> names) {
        return names.stream()
                .filter(name -> stock.meansTheSameIn(login.database(), name))
                .toList();
    }

    private static List<String> family(String role) {
        return OF_APP.contains(role) ? OF_APP : OF_POSTGRES;
    }

    private boolean isFirstDatabaseOf(String role) {
        return login.database().equals(OF_APP.contains(role) ? APP : POSTGRES);
    }

    private boolean isTenant() {
        return login.role().equals(stock.tenantUser());
    }

    private boolean hasChosen(String text) {
        return chosen.stream().anyMatch(query -> query.sql().contains(text));
    }

    private String mostly(List<String> names, Predicate<String> usual) {
        List<String> preferred = names.stream().filter(usual).toList();
        return any(preferred.isEmpty() || random.nextInt(10) == 0 ? names : preferred);
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static Optional<Query> when(boolean possible, Optional<Query> statement) {
        return statement.filter(any -> possible);
    }

    @SuppressWarnings("AnnotateFormatMethod") // Some formats are chosen at random.
    private static Optional<Query> sql(String format, Object... names) {
        return Optional.of(Query.of(format.formatted(names)));
    }
}
