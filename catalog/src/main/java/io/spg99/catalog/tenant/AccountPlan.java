package io.spg99.catalog.tenant;

import static io.spg99.catalog.sql.Queries.NUMBER;
import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.one;

import io.spg99.catalog.sql.CatalogLimit;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The limits of an account. Compute units and egress apply to a calendar month, in UTC. */
public enum AccountPlan {
    TRIAL(Optional.of(new Limits(1, 2, 10, 5L << 30))),
    /** This plan has no limits. */
    STANDARD_PAYG(Optional.empty());

    /** @param cuHours the limit for all databases together, as is {@code egressBytes} */
    public record Limits(int tenants, int databases, double cuHours, long egressBytes) {}

    @SuppressWarnings("ImmutableEnumChecker") // The Optional holds an immutable record.
    private final Optional<Limits> limits;

    AccountPlan(Optional<Limits> limits) {
        this.limits = limits;
    }

    public Optional<Limits> limits() {
        return limits;
    }

    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    public static Optional<AccountPlan> parse(String word) {
        return Arrays.stream(values()).filter(plan -> plan.word().equals(word)).findFirst();
    }

    /**
     * Checks the limit before a tenant or database is created. A plan with limits serializes these creations.
     *
     * @param what {@code tenant} or {@code database}, which is also the name of its table
     */
    public static void checkRoom(Connection connection, String what) throws SQLException {
        AccountPlan plan = read(connection);
        if (plan.limits().isEmpty()) {
            return;
        }
        read(connection, " FOR UPDATE");
        int limit = what.equals("tenant")
                ? plan.limits().get().tenants()
                : plan.limits().get().databases();
        String counted = what.equals("tenant")
                ? ""
                : " WHERE name NOT IN ('" + String.join("', '", MaintenanceDatabases.NAMES) + "')";
        if (one(connection, "SELECT count(name) FROM catalog." + what + counted, NUMBER) >= limit) {
            throw new CatalogLimit("the plan %s allows %d %s%s: delete one that you do not need, or choose the plan %s"
                    .formatted(plan.word(), limit, what, limit == 1 ? "" : "s", STANDARD_PAYG.word()));
        }
    }

    public static AccountPlan read(Connection connection) throws SQLException {
        return read(connection, "");
    }

    /** An unknown plan, written by a newer version, has no limits here. */
    private static AccountPlan read(Connection connection, String lock) throws SQLException {
        return first(connection, "SELECT plan FROM catalog.account WHERE id = ?" + lock, TEXT, Account.ONLY)
                .flatMap(AccountPlan::parse)
                .orElse(STANDARD_PAYG);
    }

    /** Returns why no database may wake with this much used in the month, if that is so. */
    public Optional<String> exhausted(double cuHours, long egressBytes) {
        return limits.flatMap(limit -> {
            String used = cuHours >= limit.cuHours()
                    ? "%.0f CU hours".formatted(limit.cuHours())
                    : egressBytes >= limit.egressBytes() ? (limit.egressBytes() >> 30) + " GiB of egress" : "";
            return used.isEmpty()
                    ? Optional.empty()
                    : Optional.of(("the %s of the plan %s are used up for this month:"
                                    + " choose the plan %s, or wait for the next month")
                            .formatted(used, word(), STANDARD_PAYG.word()));
        });
    }
}
