package io.spg99.compute.role;

import io.spg99.compute.role.LocalRoles.Mark;
import io.spg99.compute.role.RoleCatalog.Change;
import io.spg99.compute.role.RoleCatalog.Changes;
import io.spg99.compute.role.RoleCatalog.OutdatedLogin;
import io.spg99.compute.role.RoleCatalog.Wanted;
import io.spg99.compute.role.SharedRoles.Request;
import io.spg99.compute.role.SharedRoles.Server;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * One comparison of a server's roles with the catalog's. A shared role that differs from its mark was changed by a
 * session, and that change goes to the catalog. Then the server gets what the catalog has. A crash between any two
 * steps leaves a state that the next comparison completes. An instance runs once, and blocks.
 */
final class RoleSync {

    /**
     * The catalog keeps at most this many of a database's own roles. The library has the same limit for
     * {@code postgres}.
     */
    static final int MOST_ROLES = 5000;

    private static final Duration CATALOG_LIMIT = Duration.ofSeconds(8);

    private final RoleCatalog catalog;
    private final Server server;
    private final Connection agent;
    private final LocalRoles local;
    private Wanted wanted;
    private boolean changedCatalog;
    private boolean renewedLogins;

    RoleSync(RoleCatalog catalog, Server server, Connection agent, LocalRoles local, Wanted wanted) {
        this.catalog = catalog;
        this.server = server;
        this.agent = agent;
        this.local = local;
        this.wanted = wanted;
    }

    SharingLevel sharing() {
        return wanted.status().sharing();
    }

    boolean hasChangedCatalog() {
        return changedCatalog;
    }

    /** This comes before {@link #publish}, so that no role is shared with an outdated password. */
    void renewLogins() throws IOException, SQLException {
        if (wanted.outdated().isEmpty()) {
            return;
        }
        Set<String> ids = wanted.roles().stream().map(SharedRole::id).collect(Collectors.toSet());
        Set<String> ownNow = wanted.outdated().stream()
                .filter(login -> login.present().isPresent())
                .map(OutdatedLogin::role)
                .collect(Collectors.toSet());
        List<Long> shared = new ArrayList<>();
        for (Map.Entry<Long, Mark> marked : local.marks().entrySet()) {
            Mark mark = marked.getValue();
            if (ids.contains(mark.id())) {
                shared.add(marked.getKey());
            } else if (!mark.id().isEmpty() && ownNow.contains(mark.agreed().name())) {
                // The role was shared at the restored moment, and the database has had its own of that name since.
                local.forget(agent, marked.getKey());
            }
        }
        List<Long> done = LoginRenewal.run(agent, wanted.outdated(), shared);
        if (!done.isEmpty()) {
            await(catalog.replaced(server.databaseId(), done));
            renewedLogins = true;
        }
    }

    /** Whether the catalog must get all logins of the database's own roles again. */
    boolean hasChangedLogins() {
        return renewedLogins || local.marksChanged();
    }

    /** Gives the catalog what the server's sessions have changed. */
    void publish(Request request) throws IOException, SQLException {
        Set<String> names = new HashSet<>(request.share());
        wanted.roles().forEach(role -> names.add(role.name()));
        local.readRoles(agent, server.tenantUser(), names, wanted.status().keepsOwn() ? MOST_ROLES : 0);
        Map<Long, Optional<String>> kept = keep();
        if (!wanted.status().isolated()) {
            send(
                    request.share(),
                    kept.values().stream().flatMap(Optional::stream).toList());
        }
        // This comes last, so the next comparison repeats what the catalog has not got.
        for (Map.Entry<Long, Optional<String>> role : kept.entrySet()) {
            local.storeOwn(agent, role.getKey(), role.getValue());
        }
    }

    /** Returns the former ID of each role that becomes the database's own. */
    private Map<Long, Optional<String>> keep() {
        Set<Long> oids = new HashSet<>(local.labelled());
        Map<Long, Optional<String>> kept = oids.stream().collect(Collectors.toMap(oid -> oid, local::idOf));
        oids.forEach(local::makeOwn);
        return kept;
    }

    private void send(List<String> share, List<String> left) throws IOException, SQLException {
        Changes changes =
                new Changes(new LinkedHashMap<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>(left));
        agent.setAutoCommit(false);
        add(share, changes);
        // The marks come first. The next comparison forgets one that the catalog has never got.
        agent.setAutoCommit(true);
        if (marksAreCurrent()) {
            compare(changes);
        }
        if (!changes.isEmpty()) {
            changedCatalog = true;
            await(catalog.change(server.databaseId(), changes));
            wanted = await(catalog.wanted(server.databaseId()))
                    .orElseThrow(() -> new IOException("the database is gone"));
        }
    }

    /** On another timeline, the marks and the roles are those of an earlier moment or of another database. */
    private boolean marksAreCurrent() {
        return wanted.status().appliedTimeline().equals(server.timeline());
    }

    /** Returns the IDs of the shared roles that a session has dropped or renamed, so that others can have their names. */
    private Set<String> withoutTheirNames() {
        Set<String> ids = new HashSet<>();
        local.marks().forEach((oid, mark) -> {
            RoleDefinition role = local.roles().get(oid);
            if (marksAreCurrent()
                    && (role == null || !role.name().equals(mark.agreed().name()))) {
                ids.add(mark.id());
            }
        });
        return ids;
    }

    private void add(List<String> names, Changes changes) throws IOException, SQLException {
        boolean all = sharing() == SharingLevel.ALL;
        Set<String> nameless = withoutTheirNames();
        Set<String> taken = new HashSet<>();
        for (SharedRole role : wanted.roles()) {
            boolean first = role.way() == SharedRole.Way.FIRST;
            if ((first || (all && role.everywhere())) && !nameless.contains(role.id())) {
                taken.add(role.name());
            }
            if (first && all && !role.everywhere()) {
                changes.added().put(role.id(), role.definition());
            }
        }
        List<Long> oids = local.roles().keySet().stream()
                .filter(oid -> local.idOf(oid).isEmpty()
                        && !taken.contains(local.role(oid).name()))
                .filter(oid -> names.contains(local.role(oid).name()) || (all && !local.isLeftOver(oid)))
                .toList();
        if (oids.isEmpty()) {
            return;
        }
        oids.forEach(oid -> local.name(oid, server.databaseId() + "/" + UUID.randomUUID()));
        for (long oid : oids) {
            Mark mark = new Mark(local.idOf(oid).orElseThrow(), local.shared(oid));
            local.mark(agent, oid, mark);
            changes.added().put(mark.id(), mark.agreed());
        }
    }

    private void compare(Changes changes) {
        Map<String, SharedRole> shared =
                wanted.roles().stream().collect(Collectors.toMap(SharedRole::id, Function.identity()));
        Set<String> groups = new HashSet<>(local.oidsById().keySet());
        groups.addAll(LocalRoles.PREDEFINED);
        local.marks().forEach((oid, mark) -> {
            SharedRole role = shared.get(mark.id());
            if (role == null) {
                return;
            }
            if (!local.roles().containsKey(oid)) {
                boolean everywhere = role.way() == SharedRole.Way.FIRST || sharing() == SharingLevel.ALL;
                (everywhere ? changes.dropped() : changes.left()).add(role.id());
                return;
            }
            // A membership in a group that has left this database stays in the others.
            RoleDefinition before =
                    mark.agreed().withGroups(group -> Optional.of(group).filter(groups::contains));
            if (!before.equals(local.shared(oid))) {
                changes.changed().add(new Change(role.id(), before, local.shared(oid)));
            }
        });
    }

    /** Gives the server what the catalog has, and records that. */
    void apply() throws IOException, SQLException {
        Set<String> lost = lostByCatalog();
        agent.setAutoCommit(false);
        List<String> hidden = new RoleUpdate(agent, server.tenantUser(), local, wanted)
                .run(id -> wanted.status().isolated() || lost.contains(id));
        Optional<String> owner = local.idOf(LocalRoles.databaseOwner(agent));
        Optional<String> unsharedOwner =
                owner.isPresent() ? Optional.empty() : LocalRoles.otherOwner(agent, server.tenantUser());
        agent.setAutoCommit(true);
        await(catalog.applied(
                server.databaseId(),
                new RoleCatalog.Applied(
                        server.timeline(), wanted.status().version(), hidden, owner, own(), unsharedOwner)));
    }

    /** Returns the OIDs of the roles that give a client more than the catalog does, until {@link #apply} succeeds. */
    Set<Long> withTooManyRights() {
        Map<String, SharedRole> byName = new HashMap<>();
        Set<String> groups = new HashSet<>(LocalRoles.PREDEFINED);
        for (SharedRole role : wanted.roles()) {
            byName.put(role.name(), role);
            groups.add(role.id());
        }
        Map<String, SharedRole> byId =
                wanted.roles().stream().collect(Collectors.toMap(SharedRole::id, Function.identity()));
        return local.roles().keySet().stream()
                .filter(oid -> RoleRules.opensToOtherRole(
                                local.idOf(oid),
                                local.role(oid),
                                Optional.ofNullable(byName.get(local.role(oid).name()))
                                        .map(SharedRole::id))
                        || local.idOf(oid)
                                .map(byId::get)
                                .filter(role -> RoleRules.losesRights(local.shared(oid), role.definition(), groups))
                                .isPresent())
                .collect(Collectors.toSet());
    }

    /** Returns the IDs of this database's roles that the catalog lacks, after a crash or a recovery. */
    private Set<String> lostByCatalog() throws IOException {
        Set<String> ids = new HashSet<>(local.oidsById().keySet());
        ids.removeIf(id -> !id.startsWith(server.databaseId() + "/"));
        wanted.roles().forEach(role -> ids.remove(role.id()));
        if (!ids.isEmpty()) {
            ids.removeAll(await(catalog.known(List.copyOf(ids))));
        }
        return ids;
    }

    private Map<String, RoleDefinition> own() {
        Map<String, RoleDefinition> own = new HashMap<>();
        if (wanted.status().keepsOwn()) {
            for (long oid : local.roles().keySet()) {
                Optional<String> id = local.idOf(oid);
                boolean inOwnGroup = !local.withIds(oid).equals(local.shared(oid));
                if (id.isPresent() ? inOwnGroup : !local.isLeftOver(oid)) {
                    own.put(id.orElse(Long.toString(oid)), local.withIds(oid));
                }
            }
        }
        return own;
    }

    static <T> T await(CompletionStage<T> answer) throws IOException {
        return await(answer, CATALOG_LIMIT);
    }

    static <T> T await(CompletionStage<T> answer, Duration limit) throws IOException {
        try {
            return answer.toCompletableFuture().get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the comparison of roles was interrupted");
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("the catalog did not answer about shared roles: " + e, e);
        }
    }
}
