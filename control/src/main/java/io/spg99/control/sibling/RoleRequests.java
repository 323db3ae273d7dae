package io.spg99.control.sibling;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.database.SiblingRows;
import io.spg99.catalog.database.SiblingRows.Entry;
import io.spg99.catalog.role.SharedRoleRows;
import io.spg99.compute.role.SharedRole;
import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.control.operation.RoleSharing;
import io.spg99.control.rule.SessionRules;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.settings.DatabaseSetting;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Answers the requests that are about roles, and that change no database. */
record RoleRequests(SiblingRows siblings, SharedRoleRows rows, TenantApi api, boolean enabled) {

    private static final String DUPLICATE_OBJECT = "42710";

    /**
     * With more databases, none is woken for its roles. {@code pg_dumpall} wakes each one anyway, but a user of {@code
     * --globals-only} would not expect that.
     */
    private static final int MOST_DATABASES = 1000;

    /** The answer must fit into one message between nodes. */
    static final int MOST_BYTES = 200_000;

    private static final String ROLES = """
            SELECT to_json(r) FROM (
                SELECT rolname, rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, rolconnlimit,
                       rolvaliduntil, rolreplication, rolbypassrls
                FROM pg_roles WHERE oid >= 16384 AND rolname <> session_user ORDER BY oid LIMIT 10000) r""";

    private RoleSharing sharing() {
        return api.operations().roles();
    }

    static SiblingAnswer notice(List<String> roles, String database) {
        return SiblingAnswer.notice(
                (roles.size() == 1 ? "role %s is" : "roles %s are").formatted(RoleSharing.listed(roles))
                        + " now shared with database \"" + database + "\"",
                "");
    }

    /** The server has found the role. For a change, it has checked that the session may make it. */
    CompletionStage<SiblingAnswer> check(SiblingRequest request, Entry database) {
        String name = request.option("name").orElseThrow();
        return rows.named(database.spec().databaseId(), name).thenCompose(role -> switch (request.option("action")
                .orElseThrow()) {
            case "replace" ->
                received(database, name, role)
                        .thenApply(shared -> SiblingAnswer.notice(
                                "role \"" + name
                                        + "\" was shared with this database, and is its own role after the commit",
                                ""));
            case "reuse" -> received(database, name, role).thenCompose(this::reuse);
            case "drop" ->
                role.map(shared -> sharesAll(database).thenCompose(all -> drop(database, shared, all)))
                        .orElseGet(() -> completedStage(SiblingAnswer.DONE));
            case "privilege" -> hasPrivilege(request, database, name);
            case "reassign" ->
                role.map(shared -> reassign(database, shared)).orElseGet(() -> completedStage(SiblingAnswer.DONE));
            default ->
                role.isEmpty()
                        ? completedStage(SiblingAnswer.DONE)
                        : rename(database, request.option("to").orElseThrow());
        });
    }

    /** Wakes the other database. A standard one that does not exist yet gives no role a privilege. */
    private CompletionStage<SiblingAnswer> hasPrivilege(SiblingRequest request, Entry caller, String role) {
        String privileges = request.option("privileges").orElseThrow();
        return siblings.named(caller.tenant().id(), request.database())
                .thenCompose(found -> found.map(other -> requireMayAsk(request, caller, other)
                                .thenCompose(may -> sharing().hasPrivilege(other, role, privileges)))
                        .orElseGet(() -> completedStage(false)))
                .thenApply(has -> SiblingAnswer.ofRoles(has.toString(), Optional.empty()));
    }

    /** A role may ask only the databases that have it. */
    private CompletionStage<Void> requireMayAsk(SiblingRequest request, Entry caller, Entry other) {
        return request.option(SiblingRequest.AS_ROLE)
                .map(name -> rows.named(caller.spec().databaseId(), name)
                        .thenCompose(role -> role.map(
                                        shared -> rows.isIn(other.spec().databaseId(), shared.id()))
                                .orElseGet(() -> completedStage(false))))
                .orElseGet(() -> completedStage(true))
                .thenAccept(visible -> {
                    if (!visible || !enabled || SessionRules.whyAlone(caller).isPresent()) {
                        throw StatementRefusal.unknown(request.database());
                    }
                    if (!canRead(caller, other)) {
                        throw new StatementRefusal(
                                StatementRefusal.WRONG_STATE,
                                "cannot read the privileges of database \"" + request.database() + "\"",
                                "It must accept connections from all addresses that the current database allows.");
                    }
                });
    }

    /** Fails unless the database has only received the role, and could have one of its own instead. */
    private CompletionStage<SharedRole> received(Entry database, String name, Optional<SharedRole> role) {
        return sharesAll(database)
                .thenApply(all -> role.filter(
                                shared -> !all && shared.way() == SharedRole.Way.RECEIVED && !shared.everywhere())
                        .orElseThrow(() -> exists(name, role)));
    }

    /** A script that drops a database and builds it again also creates the roles that the new one has inherited. */
    private CompletionStage<SiblingAnswer> reuse(SharedRole role) {
        return siblings.withId(role.firstDatabaseId()).thenApply(first -> {
            if (first.isPresent()) {
                throw exists(role.name(), Optional.of(role));
            }
            return SiblingAnswer.notice(
                    "role \"" + role.name() + "\" has come from a dropped database, and stays as it is", "");
        });
    }

    private static StatementRefusal exists(String name, Optional<SharedRole> role) {
        boolean fromElsewhere =
                role.filter(shared -> shared.way() != SharedRole.Way.FIRST).isPresent();
        return new StatementRefusal(
                DUPLICATE_OBJECT,
                "role \"" + name + "\" already exists",
                fromElsewhere ? "Another database of the tenant shares it. ALTER ROLE changes it in all of them." : "");
    }

    /**
     * The caller's server knows the owner of its own database best, because the session's transaction may have changed
     * it.
     */
    private CompletionStage<List<String>> othersOwnedBy(Entry database, SharedRole role) {
        return rows.ownedBy(role.id())
                .thenApply(owned -> owned.stream()
                        .filter(name -> !name.equals(database.spec().name()))
                        .toList());
    }

    private CompletionStage<Boolean> sharesAll(Entry database) {
        return Boolean.parseBoolean(
                        DatabaseSetting.SHARED_ROLES.valueIn(database.view().more()))
                ? rows.isSource(database.spec().databaseId())
                : completedStage(false);
    }

    /** PostgreSQL would reassign all databases of the role. A change of another server could not be rolled back. */
    private CompletionStage<SiblingAnswer> reassign(Entry database, SharedRole role) {
        return othersOwnedBy(database, role)
                .thenApply(others -> others.isEmpty()
                        ? SiblingAnswer.DONE
                        : SiblingAnswer.notice(
                                "role \"" + role.name() + "\" keeps its other databases: " + RoleSharing.listed(others),
                                "Run REASSIGN OWNED in each of them too."));
    }

    /**
     * A drop outside the role's first database or a maintenance database removes the role only from that one database.
     */
    private CompletionStage<SiblingAnswer> drop(Entry database, SharedRole role, boolean sharesAll) {
        if (role.way() != SharedRole.Way.FIRST && !sharesAll) {
            if (role.everywhere()) {
                throw new StatementRefusal(
                        StatementRefusal.DENIED,
                        "permission denied to drop role",
                        "Role \"" + role.name() + "\" is shared with all databases.",
                        "Connect to \"postgres\", and drop it there.");
            }
            return completedStage(SiblingAnswer.DONE);
        }
        return othersOwnedBy(database, role).thenApply(owned -> {
            if (!owned.isEmpty()) {
                throw new StatementRefusal(
                        "2BP01",
                        "role \"" + role.name() + "\" cannot be dropped because some objects depend on it",
                        owned.stream().map(name -> "owner of database " + name).collect(Collectors.joining("\n")),
                        "");
            }
            return SiblingAnswer.DONE;
        });
    }

    /**
     * Refuses a name that another shared role has. The role would otherwise replace that one in each database that has
     * both.
     */
    private CompletionStage<SiblingAnswer> rename(Entry database, String to) {
        return rows.isNameTakenElsewhere(database.spec(), to).thenApply(taken -> {
            if (taken) {
                throw new StatementRefusal(
                        DUPLICATE_OBJECT, "role \"" + to + "\" already exists", "It is a shared role of the tenant.");
            }
            return SiblingAnswer.DONE;
        });
    }

    /**
     * Prepares the login of a role with {@code CREATEDB} to {@code postgres}, which then lists the role. The Gateway
     * looks the login up again, and so decides.
     *
     * @param create creates that database
     */
    CompletionStage<SiblingAnswer> visit(SiblingRequest request, Supplier<CompletionStage<SiblingAnswer>> create) {
        String role = request.option(SiblingRequest.AS_ROLE).orElseThrow();
        String verifier = request.option("verifier").orElseThrow();
        return rows.proved(request.caller(), role, verifier)
                .thenCompose(shared ->
                        shared.isPresent() || !enabled ? completedStage(shared) : publish(request, role, verifier))
                .thenCompose(shared -> shared.filter(found -> found.definition().is("createdb"))
                                .isEmpty()
                        ? completedStage(SiblingAnswer.DONE)
                        : rows.hasPostgres(request.caller())
                                .thenCompose(exists -> exists
                                        ? sharing().seenByAllGateways().thenApply(seen -> SiblingAnswer.DONE)
                                        : create.get()));
    }

    private CompletionStage<Optional<SharedRole>> publish(SiblingRequest request, String role, String verifier) {
        AddressRanges client =
                AddressRanges.parse(request.option("client").stream().toList());
        return rows.homeOf(request.caller(), role, verifier)
                .thenCompose(id -> id.map(siblings::withId).orElseGet(() -> completedStage(Optional.empty())))
                .thenCompose(home -> home.filter(entry -> SessionRules.whyAlone(entry)
                                        .isEmpty()
                                && AddressRanges.parse(entry.addresses()).allowsAllOf(client))
                        .map(entry -> sharing().publishIfCreatesDatabases(entry, role))
                        .orElseGet(() -> completedStage(Optional.empty())));
    }

    /** Returns the roles of all databases that the caller may reach. Of several with one name, it has the first. */
    CompletionStage<SiblingAnswer> listOthers(Entry caller) {
        if (!enabled || SessionRules.whyAlone(caller).isPresent()) {
            return completedStage(SiblingAnswer.ofRoles("[]", Optional.empty()));
        }
        return siblings.page(caller.spec(), "", MOST_DATABASES + 1).thenCompose(all -> {
            CompletionStage<Listed> listed = completedStage(new Listed(all.size() <= MOST_DATABASES));
            for (Entry other : all.size() <= MOST_DATABASES ? all : List.<Entry>of()) {
                if (!other.spec().databaseId().equals(caller.spec().databaseId()) && canRead(caller, other)) {
                    listed = listed.thenCompose(some -> sharing()
                            .read(other, ROLES)
                            .handle((roles, failure) -> some.add(Optional.ofNullable(roles))));
                }
            }
            return listed.thenApply(Listed::answer);
        });
    }

    private static boolean canRead(Entry caller, Entry other) {
        return other.attributes().allowsConnections()
                && !other.importing()
                && AddressRanges.parse(other.addresses()).allowsAllOf(AddressRanges.parse(caller.addresses()));
    }

    /** Collects rows of {@code pg_roles}. One stage at a time uses it. */
    private static final class Listed {
        private final Map<String, String> rows = new TreeMap<>();
        private int bytes;
        private boolean complete;

        Listed(boolean complete) {
            this.complete = complete;
        }

        /** @param roles empty if a database has not answered */
        Listed add(Optional<List<String>> roles) {
            complete &= roles.isPresent();
            for (String row : roles.orElse(List.of())) {
                String name = ApiJson.read(row, JsonNode.class).path("rolname").asText();
                if (!rows.containsKey(name)) {
                    bytes += row.getBytes(StandardCharsets.UTF_8).length + 1;
                    complete &= bytes <= MOST_BYTES;
                    rows.compute(name, (same, none) -> bytes <= MOST_BYTES ? row : null);
                }
            }
            return this;
        }

        SiblingAnswer answer() {
            return SiblingAnswer.ofRoles(
                    "[" + String.join(",", rows.values()) + "]",
                    complete
                            ? Optional.empty()
                            : Optional.of(
                                    "the dump may lack roles that only the tenant's other databases have: 'spg99 db export' dumps one database with its roles"));
        }
    }
}
