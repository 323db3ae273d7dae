package io.spg99.client.transfer;

import static io.spg99.client.transfer.ImportFinding.Severity.NOTE;
import static io.spg99.client.transfer.ImportFinding.Severity.WARNING;

import io.spg99.base.text.Quoting;
import io.spg99.client.io.Progress;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The source's roles, and what becomes of them.
 *
 * <p>Every role is first created under its own name, so that a dump runs unchanged. The roles that administered the
 * source are then <em>mapped</em>: the database's owner takes their place. A role that has an ordinary role as a member
 * is not mapped, because no role can be a member of the owner, and the member would lose its privileges. Neither is a
 * role that {@link Ownership} keeps separate.
 */
public final class Roles {

    /** No source has this name. It stands for the new database's owner. */
    static final String OWNER = "spg99_owner";

    /** This is the definition of every mapped role, because none of its attributes is copied. */
    public static final String MAPPED = "mapped";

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

    private final List<Role> roles;
    private final List<RoleMembership> memberships;
    private final Set<String> mapped = new TreeSet<>();
    private final Set<String> withheld = new TreeSet<>();
    private final Set<String> predefined = new TreeSet<>();

    /** @param separate the roles that are not mapped in any case */
    private Roles(List<Role> all, List<RoleMembership> granted, Set<String> separate) {
        this.roles = all.stream().filter(role -> !isReserved(role.name())).toList();
        this.memberships = new ArrayList<>(granted);
        roles.stream()
                .filter(role ->
                        role.powerful() || ADMINISTRATORS.matcher(role.name()).matches())
                .forEach(role -> mapped.add(role.name()));
        mapped.removeAll(separate);
        boolean changed = true;
        while (changed) {
            changed = mapped.removeAll(memberships.stream()
                    .filter(membership -> isKept(membership.member()))
                    .map(RoleMembership::role)
                    .collect(Collectors.toSet()));
        }
    }

    public static Roles of(Connection source, ImportOptions options) throws SQLException {
        Ownership ownership = Ownership.of(source, options);
        Roles roles = new Roles(Role.all(source), RoleMembership.all(source), ownership.separate());
        // The owner needs the rights of the roles whose views and functions it takes.
        Set<String> replaced = new HashSet<>(Set.of(ownership.owner()));
        ownership.definers().stream().filter(roles::isMapped).forEach(replaced::add);
        roles.inheritLike(replaced);
        roles.replaceSuperusers();
        return roles;
    }

    /**
     * Returns roles without attributes, as a dump file names them.
     *
     * @param withheld those from which the owner must not inherit
     */
    public static Roles named(Collection<String> names, Collection<String> withheld) {
        Roles roles = new Roles(new TreeSet<>(names).stream().map(Role::named).toList(), List.of(), Set.of());
        withheld.stream().filter(name -> !isReserved(name)).forEach(roles.withheld::add);
        return roles;
    }

    /** Returns the roles that an export has defined, and those that it only names, such as its owner. */
    static Roles defined(List<Role> defined, List<RoleMembership> memberships, Collection<String> named) {
        Set<String> names = defined.stream().map(Role::name).collect(Collectors.toSet());
        List<Role> all = new ArrayList<>(defined);
        named.stream().filter(name -> !names.contains(name)).map(Role::named).forEach(all::add);
        Roles roles = new Roles(all, memberships, names);
        roles.inheritLike(Set.of(OWNER));
        roles.withheld.retainAll(names);
        return roles;
    }

    /** Lets the owner inherit from these roles and from theirs. A superuser had the privileges of all. */
    private void inheritLike(Set<String> replaced) {
        Set<String> inherited = new HashSet<>(replaced);
        boolean changed = true;
        while (changed) {
            changed = inherited.addAll(memberships.stream()
                    .filter(membership -> membership.inherit() && inherited.contains(membership.member()))
                    .map(RoleMembership::role)
                    .toList());
        }
        inherited.stream().filter(GRANTABLE::contains).forEach(predefined::add);
        if (roles.stream().noneMatch(role -> role.isSuperuser() && replaced.contains(role.name()))) {
            roles.stream()
                    .map(Role::name)
                    .filter(name -> !inherited.contains(name))
                    .forEach(withheld::add);
        }
    }

    /** A superuser that stays must still read and write all tables. Its members did not inherit that right. */
    private void replaceSuperusers() {
        for (String name : kept(Role::isSuperuser)) {
            if (memberships.stream()
                    .noneMatch(membership -> membership.role().equals(name) && isKept(membership.member()))) {
                memberships.add(new RoleMembership("pg_read_all_data", name, false, true, true));
                memberships.add(new RoleMembership("pg_write_all_data", name, false, true, true));
            }
        }
    }

    /** Whether this is the name of an administrator of another server than SPG99, where it may bypass all policies. */
    public static boolean isAdministratorElsewhere(String name) {
        return ADMINISTRATORS.matcher(name).matches() && !name.startsWith("tnt_");
    }

    public static boolean isReserved(String name) {
        return RESERVED.matcher(name).matches();
    }

    public boolean isMapped(String name) {
        return mapped.contains(name) || name.equals(OWNER);
    }

    /** Whether the role exists under its own name after the import. */
    public boolean isKept(String name) {
        return !mapped.contains(name) && !isReserved(name);
    }

    public OwnerInheritance ownerInheritance() {
        return new OwnerInheritance(withheld, predefined);
    }

    public List<ImportFinding> findings() {
        List<ImportFinding> findings = new ArrayList<>(ImportFinding.about(
                mapped,
                NOTE,
                "role",
                "The database's owner takes the place of these roles",
                "What has logged in as one of them uses the new connection string."));
        findings.addAll(ImportFinding.about(
                kept(role -> true),
                NOTE,
                "role",
                "These roles are created",
                kept(Role::login).isEmpty() ? "" : "A role logs in as ROLE.OWNER, such as reader.tnt_u8jwqbaz8e."));
        findings.addAll(ImportFinding.about(
                kept(role -> withheld.contains(role.name())),
                NOTE,
                "role",
                "The privileges and policies of these roles do not apply to the owner",
                "It can act as one of them with SET ROLE."));
        findings.addAll(ImportFinding.about(
                withoutPassword(),
                WARNING,
                "role",
                "These roles arrive without a password, because the source has none, hides it, or stores it as MD5",
                "Set one with ALTER ROLE ... PASSWORD. A shared role keeps its own."));
        findings.addAll(ImportFinding.about(
                roles.stream()
                        .filter(role ->
                                isKept(role.name()) && !role.lostAttributes().isEmpty())
                        .map(role -> role.name() + " (" + String.join(" ", role.lostAttributes()) + ")")
                        .toList(),
                WARNING,
                "role",
                "These roles lose attributes",
                "A superuser keeps its objects and gets BYPASSRLS instead. Give REPLICATION back after you have turned"
                        + " logical_replication on."));
        findings.addAll(ImportFinding.about(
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

    /** Returns the roles that can log in at the source, but not here. */
    public List<String> withoutPassword() {
        return kept(role -> role.login() && !role.keepsPassword());
    }

    private List<String> kept(Predicate<Role> wanted) {
        return roles.stream()
                .filter(role -> isKept(role.name()) && wanted.test(role))
                .map(Role::name)
                .toList();
    }

    private boolean carries(RoleMembership membership) {
        return isKept(membership.member()) && (isKept(membership.role()) || GRANTABLE.contains(membership.role()));
    }

    /**
     * Returns, by the name of each role, a text that changes with every attribute that is copied. The texts contain
     * passwords.
     */
    public Map<String, String> definitions() {
        Map<String, String> definitions = new TreeMap<>();
        roles.forEach(role -> definitions.put(role.name(), isMapped(role.name()) ? MAPPED : role.options()));
        memberships.stream()
                .filter(this::carries)
                .forEach(membership -> definitions.merge(membership.member(), membership.grant(), String::concat));
        return definitions;
    }

    /** Creates the roles that the target lacks. The owner inherits from each, until {@link OwnerInheritance}. */
    public void create(TransferTarget target) {
        try (Connection connection = target.connect()) {
            write(connection, target.owner(), name -> true, false);
        } catch (SQLException e) {
            throw TransferFailure.of("cannot create the source's roles", e);
        }
    }

    /** Gives these roles of the target the attributes, passwords and memberships that they have here. */
    public void update(Connection target, String owner, Collection<String> names) throws SQLException {
        write(target, owner, name -> names.contains(name) && isKept(name), true);
    }

    /** A commit that changes a login waits for the platform's catalog, so there is only one. */
    private void write(Connection target, String owner, Predicate<String> wanted, boolean replace) throws SQLException {
        Set<String> existing = new HashSet<>(SmallQueries.strings(target, "SELECT rolname FROM pg_roles"));
        List<String> statements = new ArrayList<>();
        for (Role role : roles) {
            String name = Quoting.identifier(role.name());
            if (!wanted.test(role.name()) || role.name().equals(owner)) {
                continue;
            }
            if (!existing.contains(role.name())) {
                statements.addAll(isMapped(role.name()) ? List.of("CREATE ROLE " + name) : role.creation());
            } else if (replace) {
                statements.add(role.alteration());
                statements.addAll(SmallQueries.strings(
                        target,
                        "SELECT DISTINCT format('REVOKE %s FROM %s CASCADE', roleid::regrole, member::regrole)"
                                + " FROM pg_auth_members WHERE member = ?::regrole",
                        name));
            }
        }
        memberships.stream()
                .filter(membership -> carries(membership) && wanted.test(membership.member()))
                .filter(membership ->
                        !List.of(membership.role(), membership.member()).contains(owner))
                .forEach(membership -> statements.add(membership.grant()));
        SmallQueries.inTransaction(target, statements);
    }

    /** Puts the owner in the place of the mapped roles. Call it when all objects and privileges exist. */
    public void map(TransferTarget target, Progress progress) {
        List<String> replaced =
                mapped.stream().filter(name -> !name.equals(target.owner())).toList();
        try (Connection connection = target.connect()) {
            List<String> staying = new RoleMapping(connection, target.owner()).replace(replaced);
            if (!staying.isEmpty()) {
                progress.say("These roles stay without a login, because privileges or other objects name them: "
                        + ImportFinding.some(staying) + ".");
            }
        } catch (SQLException e) {
            throw TransferFailure.of("cannot give the objects of the source's administrators to the owner", e);
        }
    }
}
