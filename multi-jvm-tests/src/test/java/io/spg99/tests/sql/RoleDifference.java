package io.spg99.tests.sql;

import java.util.Arrays;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The intended differences between SPG99's roles and those of one stock server. The manual has the same table. Where
 * SPG99 refuses more, a constant recognises that error. Its comment says how {@link RoleDifferentialIT} treats any other.
 */
enum RoleDifference {
    /** A step names only roles that its database has. A login elsewhere may be refused, and no such role is a group. */
    NOT_SHARED(
            "any statement",
            "A role and its memberships exist only in the databases that have it.",
            error -> error.is("42704", "The other database lacks the role") && error.mayNameUnsharedRole()),
    /** {@link StockRoles} has a procedure that does the same. */
    DROP_WITH_OBJECTS(
            "`DROP ROLE`",
            "Objects and privileges in other databases do not prevent it. They stay with `dropped_OID_name`, which has no login or members."),
    /** Only roles of {@code postgres} are dropped there. */
    DROP_ELSEWHERE(
            "`DROP ROLE` outside `postgres` and the role's first database",
            "Only that database loses the role. A role of `postgres` gives `42501`.",
            error -> error.is("42501", "drop it there")
                    && !error.step().database().equals(StockRoles.POSTGRES)),
    /** Such a statement is always rolled back, and the stock server does nothing instead. */
    CREATE_RECEIVED(
            "`CREATE ROLE … PASSWORD` of a role that `OWNER` or `GRANT` has shared",
            "The commit makes it the database's own role, unless an exception handler gets `42710`."),
    /** They are sent only for a role that owns no other database, and has no privilege on one. */
    OWNED("`REASSIGN OWNED`, `DROP OWNED`", "They leave other databases as they are."),
    OTHER_GRANTOR(
            "`REVOKE` of a membership",
            "It gives `42501` if another role's grant would remain. In other databases, the tenant's user is the grantor.",
            error -> error.is("42501", "GRANTED BY") && error.namesGroupOfManager()),
    NOT_OWNER(
            "a statement about another database",
            "Only its owner and the owner's direct members may run it.",
            error -> error.is("42501", "") && error.isAboutDatabaseOfAnotherRole()),
    IN_TRANSACTION(
            "a transaction",
            "It cannot rename a database. Around a statement about another database, dropping or renaming a role can give `25001`.",
            error -> error.is("25001", "Commit") && error.step().hasSeveralStatements()),
    /** Both errors count as the same. */
    NO_LOGIN("a login with `NOLOGIN`", "It gives `28P01` instead of `28000`.");

    /** An error of SPG99. The stock server has not run that query yet. */
    record Failure(String sqlState, String message, String hint, RoleStep step, StockRoles stock) {

        private static final Pattern NOT_OWNED =
                Pattern.compile("(?:must be owner of|permission denied to copy) database \"?(\\w+)\"?");

        boolean is(String state, String partOfHint) {
            return sqlState.equals(state) && !hint.isEmpty() && hint.contains(partOfHint);
        }

        boolean mayNameUnsharedRole() {
            return StockRoles.OF_APP.stream().anyMatch(message::contains);
        }

        /** The tenant's user is the only grantor of the roles that it has created. */
        boolean namesGroupOfManager() {
            return step.role().equals(StockRoles.MANAGER) || stock.managerHasCreatedRoles();
        }

        boolean isAboutDatabaseOfAnotherRole() {
            Matcher named = NOT_OWNED.matcher(message);
            return !step.role().equals(stock.tenantUser())
                    && (named.matches()
                            ? !stock.owns(step.role(), named.group(1))
                            : message.equals("permission denied to alter database")
                                    && stock.databases().stream()
                                            .filter(database -> !database.equals(step.database()))
                                            .noneMatch(database -> stock.owns(step.role(), database)));
        }
    }

    private final String subject;
    private final String effect;

    @SuppressWarnings("ImmutableEnumChecker") // No predicate has state.
    private final Predicate<Failure> refuses;

    RoleDifference(String subject, String effect) {
        this(subject, effect, error -> false);
    }

    RoleDifference(String subject, String effect, Predicate<Failure> refuses) {
        this.subject = subject;
        this.effect = effect;
        this.refuses = refuses;
    }

    static Optional<RoleDifference> explaining(Failure error) {
        return Arrays.stream(values()).filter(one -> one.refuses.test(error)).findFirst();
    }

    String rowInManual() {
        return "| " + subject + " | " + effect + " |";
    }
}
