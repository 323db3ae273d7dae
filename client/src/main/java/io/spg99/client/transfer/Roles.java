package io.spg99.client.transfer;

import static io.spg99.client.transfer.Finding.Severity.NOTE;
import static io.spg99.client.transfer.Finding.Severity.WARNING;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The source's roles, and what becomes of them.
 *
 * <p>Every role is first created under its own name, so that a dump runs unchanged. The roles that administered the
 * source are then <em>mapped</em>: the database's owner takes their place. A role that has an ordinary role as a member
 * is not mapped, because no role can be a member of the owner, and the member would lose its privileges.
 */
public final class Roles {

    /**
     * The administrators of PostgreSQL itself, RDS, Neon, Supabase, Cloud SQL, Azure, DigitalOcean, Aiven and SPG99.
     */
    private static final Pattern ADMINISTRATORS = Pattern.compile("postgres|rds_\\w+|rds\\w*admin|rdstopmgr"
            + "|neon_\\w+|neondb_owner|cloud_admin|supabase_\\w+|dashboard_user|pgbouncer|cloudsql\\w+"
            + "|azure_pg_admin|azure_superuser|azuresu|doadmin|avnadmin|tnt_[a-z0-9]{10}");

    /** PostgreSQL and the platform reserve these names. */
    private static final Pattern RESERVED = Pattern.compile("pg_.*|spg99_.*|public|none", Pattern.DOTALL);

    /** The predefined roles that the owner can grant. */
    private static final Set<String> GRANTABLE = Set.of("pg_monitor", "pg_read_all_data", "pg_write_all_data");

    /** @param options what follows WITH in the GRANT statement; empty for the defaults */
    private record Membership(String role, String member, String options) {}

    private final List<Role> roles;
    private final List<Membership> memberships;
    private final Set<String> mapped = new TreeSet<>();

    private Roles(List<Role> all, List<Membership> memberships) {
        this.roles = all.stream()
                .filter(role -> !RESERVED.matcher(role.name()).matches())
                .toList();
        this.memberships = memberships;
        roles.stream()
                .filter(role ->
                        role.powerful() || ADMINISTRATORS.matcher(role.name()).matches())
                .forEach(role -> mapped.add(role.name()));
        boolean changed = true;
        while (changed) {
            changed = mapped.removeAll(memberships.stream()
                    .filter(membership -> isKept(membership.member()))
                    .map(Membership::role)
                    .collect(Collectors.toSet()));
        }
    }

    public static Roles of(Connection source) throws SQLException {
        boolean perGrant = source.getMetaData().getDatabaseMajorVersion() >= 16;
        // Since version 16, a role can be granted several times, by different grantors.
        String options = perGrant
                ? "format('ADMIN %s, INHERIT %s, SET %s', bool_or(admin_option)::text, bool_or(inherit_option)::text,"
                        + " bool_or(set_option)::text)"
                : "'ADMIN ' || bool_or(admin_option)::text";
        return new Roles(
                Role.all(source),
                Sql.list(
                        source,
                        "SELECT pg_get_userbyid(roleid), pg_get_userbyid(member), " + options
                                + " FROM pg_auth_members GROUP BY 1, 2 ORDER BY 1, 2",
                        row -> new Membership(row.getString(1), row.getString(2), row.getString(3))));
    }

    /** Returns roles without attributes, as a dump file names them. */
    public static Roles named(Collection<String> names) {
        return new Roles(new TreeSet<>(names).stream().map(Role::named).toList(), List.of());
    }

    public boolean isMapped(String name) {
        return mapped.contains(name);
    }

    /** Whether the role exists under its own name after the import. */
    public boolean isKept(String name) {
        return !mapped.contains(name) && !RESERVED.matcher(name).matches();
    }

    public List<Finding> findings() {
        List<Finding> findings = new ArrayList<>(Finding.about(
                mapped,
                NOTE,
                "role",
                "The database's owner takes the place of these roles",
                "What has logged in as one of them uses the new connection string."));
        findings.addAll(Finding.about(
                kept(role -> true),
                NOTE,
                "role",
                "These roles are created",
                kept(Role::login).isEmpty() ? "" : "A role logs in as ROLE.OWNER, such as reader.tnt_u8jwqbaz8e."));
        findings.addAll(Finding.about(
                kept(role -> role.login() && !role.keepsPassword()),
                WARNING,
                "role",
                "These roles arrive without a password, because the source has none, hides it, or stores it as MD5",
                "Set one with ALTER ROLE ... PASSWORD."));
        findings.addAll(Finding.about(
                roles.stream()
                        .filter(role ->
                                isKept(role.name()) && !role.lostAttributes().isEmpty())
                        .map(role -> role.name() + " (" + String.join(" ", role.lostAttributes()) + ")")
                        .toList(),
                WARNING,
                "role",
                "These roles lose attributes",
                "No role can be a superuser. Give REPLICATION back after you have turned logical_replication on."));
        findings.addAll(Finding.about(
                memberships.stream()
                        .filter(membership -> isKept(membership.member()) && !carries(membership))
                        .map(membership -> membership.member() + " in " + membership.role())
                        .toList(),
                WARNING,
                "role",
                "These memberships are left out",
                "The owner can grant pg_monitor, pg_read_all_data and pg_write_all_data."));
        return findings;
    }

    private List<String> kept(Predicate<Role> wanted) {
        return roles.stream()
                .filter(role -> isKept(role.name()) && wanted.test(role))
                .map(Role::name)
                .toList();
    }

    private boolean carries(Membership membership) {
        return isKept(membership.member()) && (isKept(membership.role()) || GRANTABLE.contains(membership.role()));
    }

    /** Creates the roles that the target lacks. The owner inherits the privileges of each role that it creates. */
    public void create(Target target) {
        try (Connection connection = target.connect()) {
            Set<String> existing = new HashSet<>(Sql.strings(connection, "SELECT rolname FROM pg_roles"));
            // A commit that changes a login waits for the platform's catalog, so there is only one.
            connection.setAutoCommit(false);
            for (Role role : roles) {
                if (existing.add(role.name())) {
                    create(connection, role);
                }
            }
            for (Membership membership : memberships) {
                if (carries(membership)
                        && !List.of(membership.role(), membership.member()).contains(target.owner())) {
                    Sql.execute(
                            connection,
                            "GRANT %s TO %s WITH %s"
                                    .formatted(
                                            Sql.identifier(membership.role()),
                                            Sql.identifier(membership.member()),
                                            membership.options()));
                }
            }
            connection.commit();
        } catch (SQLException e) {
            throw TransferFailure.of("cannot create the source's roles", e);
        }
    }

    private void create(Connection connection, Role role) throws SQLException {
        String name = Sql.identifier(role.name());
        if (isMapped(role.name())) {
            Sql.execute(connection, "CREATE ROLE " + name);
            return;
        }
        Sql.execute(connection, "CREATE ROLE " + name + " " + role.options());
        if (role.comment().isPresent()) {
            Sql.execute(
                    connection,
                    "COMMENT ON ROLE " + name + " IS "
                            + Sql.literal(role.comment().get()));
        }
    }

    /** Puts the owner in the place of the mapped roles. Call it when all objects and privileges exist. */
    public void map(Target target, Progress progress) {
        List<String> replaced =
                mapped.stream().filter(name -> !name.equals(target.owner())).toList();
        try (Connection connection = target.connect()) {
            List<String> staying = new RoleMapping(connection, target.owner()).replace(replaced);
            if (!staying.isEmpty()) {
                progress.say(
                        "These roles stay without a login, because privileges or other objects name them, and the owner"
                                + " inherits from them: " + Finding.some(staying) + ".");
            }
        } catch (SQLException e) {
            throw TransferFailure.of("cannot give the objects of the source's administrators to the owner", e);
        }
    }
}
