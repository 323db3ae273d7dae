package io.spg99.control.operation;

import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.role.SharedRoleRows;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.compute.role.RoleCatalog;
import io.spg99.compute.role.RoleDefinition;
import io.spg99.control.rule.AuditTrail;
import io.spg99.control.rule.BranchSource;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.Refused;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.CountingAudit;
import io.spg99.control.wiring.FakeDatabaseActors;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import io.spg99.lifecycle.model.Moment;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Labels;
import io.spg99.testrules.Slow;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.aggregator.ArgumentsAccessor;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs every operation for every kind of caller, over a real catalog. The branches "protected", "masked" and "deleted"
 * belong to the branch key, and have {@code sql_managed}. Any other name but "parent" is a reserved one, which a
 * creation, a rename and an undelete try to give to a database.
 */
@Slow.Control
class OperationRulesTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);
    private static final DatabaseOperations OPERATIONS = API.operations(SERVICES);
    private static final List<String> EXISTING = List.of("parent", "protected", "masked", "deleted");
    private static final AtomicInteger TENANTS = new AtomicInteger();

    /** A refusal changes nothing, so the same tenant serves until an operation succeeds. */
    private static Optional<Fixture> unchanged = Optional.empty();

    private enum Who {
        GLOBAL,
        ACCOUNT,
        TENANT,
        OTHER_TENANT,
        BRANCHES,
        OWNER,
        OTHER_ROLE,
        /** A shared role that owns the three branches. */
        OWNING_ROLE,
        /** A shared role with {@code CREATEDB} that owns nothing. */
        CREATEDB_ROLE
    }

    private record Fixture(Tenant tenant, String parentId) {

        static Fixture create() {
            Tenant tenant = get(SERVICES.catalog().tenants().create("t" + TENANTS.incrementAndGet()))
                    .tenant();
            Fixture fixture = new Fixture(
                    tenant,
                    API.send("PUT", "/v2/tenants/" + tenant.name() + "/dbs/parent", "{}")
                            .text("id"));
            Caller root = fixture.caller(Who.GLOBAL, new CountingAudit());
            get(SERVICES.catalog().keyBranches().require(fixture.parentId(), Optional.of("DELETE FROM secret")));
            for (String name : List.of("protected", "masked", "deleted")) {
                get(OPERATIONS.create(
                        fixture.caller(Who.BRANCHES, new CountingAudit()),
                        fixture.copy(name, new NewDatabase.Branch(from("parent")))));
                get(OPERATIONS.change(
                        root,
                        fixture.set(
                                name,
                                Map.of(
                                        DatabaseSetting.SQL_MANAGED,
                                        "true",
                                        DatabaseSetting.PROTECTED,
                                        String.valueOf(name.equals("protected"))))));
            }
            fixture.shareRoles();
            get(OPERATIONS.delete(root, new DatabaseOperations.Delete(fixture.target("deleted"), true, false, false)));
            return fixture;
        }

        private void shareRoles() {
            SharedRoleRows roles = SERVICES.catalog().roles();
            String owner = parentId + "/web";
            Map<String, RoleDefinition> added = Map.of(
                    owner,
                    new RoleDefinition(Map.of("name", "web")),
                    parentId + "/maker",
                    new RoleDefinition(Map.of("name", "maker", "createdb", "true")));
            get(roles.change(parentId, new RoleCatalog.Changes(added, List.of(), List.of(), List.of())));
            for (String name : List.of("protected", "masked", "deleted")) {
                String id = get(SERVICES.catalog().siblings().named(tenant.id(), name))
                        .orElseThrow()
                        .spec()
                        .databaseId();
                get(roles.applied(
                        id,
                        new RoleCatalog.Applied("", "1", List.of(), Optional.of(owner), Map.of(), Optional.empty())));
            }
        }

        DatabaseTarget target(String database) {
            return new DatabaseTarget(tenant.name(), database);
        }

        NewDatabase copy(String name, NewDatabase.Contents contents) {
            return new NewDatabase(target(name), Map.of(), Optional.empty(), contents, false);
        }

        ChangeRequest set(String name, Map<DatabaseSetting, String> values) {
            return new ChangeRequest.Settings(
                    target(name), values, Optional.empty(), Optional.empty(), Labels.NONE, Optional.empty());
        }

        Caller caller(Who who, AuditTrail audit) {
            return switch (who) {
                case GLOBAL -> key(KeyScope.GLOBAL, Optional.empty(), audit);
                case ACCOUNT -> key(KeyScope.ACCOUNT, Optional.empty(), audit);
                case TENANT -> key(KeyScope.TENANT, Optional.of(tenant.id()), audit);
                case OTHER_TENANT -> key(KeyScope.TENANT, Optional.of("another"), audit);
                case BRANCHES -> key(KeyScope.BRANCHES, Optional.of(tenant.id()), audit);
                case OWNER -> session(tenant.pgUser(), audit);
                case OTHER_ROLE -> session("reader", audit);
                case OWNING_ROLE -> session("web", audit);
                case CREATEDB_ROLE -> session("maker", audit);
            };
        }

        private Caller key(KeyScope scope, Optional<String> tenantId, AuditTrail audit) {
            return new Caller.Key(
                    new ApiKey(
                            "id",
                            "name",
                            scope,
                            tenantId,
                            tenantId,
                            EnumSet.allOf(Permission.class),
                            Instant.EPOCH,
                            Optional.empty(),
                            Optional.empty(),
                            Optional.of(new ApiKey.Parent(parentId, "parent"))
                                    .filter(parent -> scope == KeyScope.BRANCHES),
                            Optional.empty(),
                            Optional.empty()),
                    Optional.empty(),
                    audit);
        }

        private Caller session(String role, AuditTrail audit) {
            return new Caller.Session(
                    get(SERVICES.catalog().siblings().withId(parentId)).orElseThrow(),
                    role,
                    role.equals(tenant.pgUser()) || role.equals("maker"),
                    UUID.randomUUID().toString(),
                    false,
                    audit,
                    shared -> {});
        }

        CompletionStage<?> run(String request, String name, Caller caller) {
            boolean reserved = !EXISTING.contains(name);
            boolean bySql = caller instanceof Caller.Session;
            String source = reserved ? "parent" : name;
            String newName = reserved ? name : "new";
            return switch (request) {
                case "create" ->
                    OPERATIONS.create(
                            caller,
                            copy(
                                    newName,
                                    bySql
                                            ? new NewDatabase.Template(
                                                    Optional.of(source), Optional.empty(), false, true)
                                            : new NewDatabase.Branch(from(source))));
                case "change" ->
                    OPERATIONS.change(
                            caller,
                            bySql
                                    ? new ChangeRequest.Flags(
                                            target(name), Optional.empty(), Optional.of(false), Optional.empty())
                                    : set(name, Map.of(DatabaseSetting.IDLE_TIMEOUT, "1h")));
                case "rename" ->
                    OPERATIONS.rename(
                            caller, new DatabaseOperations.Rename(target(reserved ? "masked" : name), newName, false));
                case "delete", "purge" ->
                    OPERATIONS.delete(
                            caller, new DatabaseOperations.Delete(target(name), true, request.equals("purge"), false));
                case "undelete" ->
                    OPERATIONS.undelete(
                            caller,
                            new DatabaseOperations.Undelete(
                                    target(reserved ? "deleted" : name), Optional.of(newName), Optional.empty()));
                case "restore" ->
                    OPERATIONS.restore(
                            caller,
                            new DatabaseOperations.Restore(
                                    target(name), Optional.empty(), Optional.of(from("parent"))));
                default -> throw new IllegalArgumentException(request);
            };
        }

        /** Returns what users see of the tenant's databases, also of the deleted ones. */
        String lists() {
            String dbs = "/v2/tenants/" + tenant.name() + "/dbs";
            return API.get(dbs).body() + API.get(dbs + "?deleted=true").body();
        }
    }

    @BeforeAll
    static void keepDeleted() {
        ((FakeDatabaseActors) SERVICES.databases()).keeps = true;
    }

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    private static BranchSource from(String database) {
        return new BranchSource(Optional.of(database), Moment.NOW, false, Optional.empty(), true);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # request | name      | global key    | account key   | tenant key    | other tenant  | branch key    | SQL as owner  | other role | owning role | CREATEDB role
            create    | parent    | ok            | ok            | ok            | NOT_FOUND     | ok            | ok            | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            create    | protected | ok            | ok            | ok            | NOT_FOUND     | FORBIDDEN     | ok            | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            create    | masked    | ok            | ok            | ok            | NOT_FOUND     | FORBIDDEN     | ok            | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            create    | deleted   | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | FORBIDDEN  | FORBIDDEN   | NOT_FOUND
            create    | spg99     | RESERVED_NAME | RESERVED_NAME | RESERVED_NAME | RESERVED_NAME | RESERVED_NAME | RESERVED_NAME | FORBIDDEN  | FORBIDDEN   | RESERVED_NAME
            create    | postgres  | ok            | ok            | ok            | NOT_FOUND     | FORBIDDEN     | NAME_TAKEN    | FORBIDDEN  | FORBIDDEN   | NAME_TAKEN
            create    | template0 | ok            | ok            | ok            | NOT_FOUND     | FORBIDDEN     | NAME_TAKEN    | FORBIDDEN  | FORBIDDEN   | NAME_TAKEN
            create    | template1 | ok            | ok            | ok            | NOT_FOUND     | FORBIDDEN     | NAME_TAKEN    | FORBIDDEN  | FORBIDDEN   | NAME_TAKEN
            change    | parent    | ok            | ok            | ok            | NOT_FOUND     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            change    | protected | ok            | ok            | ok            | NOT_FOUND     | ok            | PROTECTED     | FORBIDDEN  | PROTECTED   | FORBIDDEN
            change    | masked    | ok            | ok            | ok            | NOT_FOUND     | ok            | ok            | FORBIDDEN  | ok          | FORBIDDEN
            change    | deleted   | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | FORBIDDEN  | NOT_FOUND   | NOT_FOUND
            change    | spg99     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | FORBIDDEN  | NOT_FOUND   | NOT_FOUND
            rename    | parent    | ok            | ok            | ok            | NOT_FOUND     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            rename    | protected | PROTECTED     | PROTECTED     | PROTECTED     | NOT_FOUND     | FORBIDDEN     | PROTECTED     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            rename    | masked    | ok            | ok            | ok            | NOT_FOUND     | FORBIDDEN     | ok            | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            rename    | deleted   | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | FORBIDDEN     | NOT_FOUND     | FORBIDDEN  | FORBIDDEN   | NOT_FOUND
            rename    | spg99     | RESERVED_NAME | RESERVED_NAME | RESERVED_NAME | RESERVED_NAME | FORBIDDEN     | RESERVED_NAME | FORBIDDEN  | FORBIDDEN   | RESERVED_NAME
            rename    | template1 | ok            | ok            | ok            | NOT_FOUND     | FORBIDDEN     | NAME_TAKEN    | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            delete    | parent    | ok            | ok            | ok            | NOT_FOUND     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            delete    | protected | PROTECTED     | PROTECTED     | PROTECTED     | NOT_FOUND     | PROTECTED     | PROTECTED     | FORBIDDEN  | PROTECTED   | FORBIDDEN
            delete    | masked    | ok            | ok            | ok            | NOT_FOUND     | ok            | ok            | FORBIDDEN  | ok          | FORBIDDEN
            delete    | deleted   | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | FORBIDDEN  | NOT_FOUND   | NOT_FOUND
            delete    | spg99     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | FORBIDDEN  | NOT_FOUND   | NOT_FOUND
            purge     | protected | PROTECTED     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            purge     | masked    | ok            | FORBIDDEN     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            purge     | deleted   | ok            | FORBIDDEN     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            undelete  | protected | CONFLICT      | CONFLICT      | CONFLICT      | NOT_FOUND     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            undelete  | masked    | CONFLICT      | CONFLICT      | CONFLICT      | NOT_FOUND     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            undelete  | deleted   | ok            | ok            | ok            | NOT_FOUND     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            undelete  | spg99     | RESERVED_NAME | RESERVED_NAME | RESERVED_NAME | NOT_FOUND     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            undelete  | template1 | ok            | ok            | ok            | NOT_FOUND     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            restore   | parent    | ok            | ok            | ok            | NOT_FOUND     | FORBIDDEN     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            restore   | protected | CONFLICT      | CONFLICT      | CONFLICT      | NOT_FOUND     | CONFLICT      | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            restore   | masked    | ok            | ok            | ok            | NOT_FOUND     | ok            | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            restore   | deleted   | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            restore   | spg99     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | NOT_FOUND     | FORBIDDEN     | FORBIDDEN  | FORBIDDEN   | FORBIDDEN
            """)
    void eachCallerGetsItsOutcomeAndARefusalChangesNothing(ArgumentsAccessor row) {
        int column = 2;
        for (Who who : Who.values()) {
            Fixture fixture = unchanged.orElseGet(Fixture::create);
            unchanged = Optional.empty();
            String before = fixture.lists();
            CountingAudit audit = new CountingAudit();

            Optional<Refused> refused = get(fixture.run(row.getString(0), row.getString(1), fixture.caller(who, audit))
                    .handle((result, failure) -> Optional.ofNullable(failure).map(Refused::from)));

            assertEquals(
                    row.getString(column++),
                    refused.map(why -> why.kind().name()).orElse("ok"),
                    who + ": " + refused);
            assertEquals(1, audit.recorded.get(), who::name);
            if (refused.isPresent()) {
                assertEquals(before, fixture.lists(), who::name);
                unchanged = Optional.of(fixture);
            }
        }
    }
}
