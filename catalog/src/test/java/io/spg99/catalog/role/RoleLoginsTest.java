package io.spg99.catalog.role;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.CatalogTestBase;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.sql.LoginScope;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.testrules.Slow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The catalog keeps the logins of roles through branches, resets and restores. */
@Slow.Control
class RoleLoginsTest extends CatalogTestBase {

    /** Two tenants with a role of the same name in databases of the same name. */
    @Test
    void givenRolesOfOwners_whenTheyLogIn_thenEachIsFoundInItsOwnDatabaseOnly() {
        TenantDirectory directory = catalog.directory();
        List<Tenant> tenants = List.of(
                get(catalog.tenants().create("first")).tenant(),
                get(catalog.tenants().create("second")).tenant());
        List<String> ids = new ArrayList<>();
        for (Tenant tenant : tenants) {
            DatabaseSpec spec = spec(tenant, "app");
            get(addDatabase(catalog.databases(), spec));
            ids.add(spec.databaseId());
            get(catalog.forDatabases()
                    .logins(
                            spec.databaseId(),
                            LoginScope.ALL,
                            List.of(
                                    login("reader", "of " + tenant.name()),
                                    // A name that is not for them to have.
                                    login(tenants.getFirst().pgUser(), "forged"))));
        }
        for (int i = 0; i < 2; i++) {
            String owner = tenants.get(i).pgUser();
            TenantDirectory.Tenant reader =
                    get(directory.find("reader." + owner, "app")).orElseThrow();
            assertEquals("reader", reader.pgUser());
            assertEquals(owner, reader.owner());
            assertEquals("of " + tenants.get(i).name(), reader.verifier());
            assertEquals(ids.get(i), idOfApp(reader));
            assertTrue(get(directory.find("reader." + owner, "other")).isEmpty());
        }
        assertEquals(
                "of first", get(directory.find("reader", "app")).orElseThrow().verifier(), "the older one");
        TenantDirectory.Tenant first =
                get(directory.find(tenants.getFirst().pgUser(), "app")).orElseThrow();
        assertTrue(first.isOwner() && first.verifier().startsWith("SCRAM-SHA-256$"));
        assertEquals(ids.getFirst(), idOfApp(first));

        get(catalog.forDatabases().logins(ids.getFirst(), LoginScope.ALL, List.of(login("reader", "new"))));
        assertEquals("new", get(directory.find("reader", "app")).orElseThrow().verifier());
        get(catalog.forDatabases()
                .logins(
                        ids.getFirst(),
                        LoginScope.ALL,
                        List.of(new GenerationEvent.Login("reader", "new", Optional.of(1L)))));
        assertEquals(
                "of second", get(directory.find("reader", "app")).orElseThrow().verifier(), "the other's has ended");
        get(catalog.databases().remove(ids.get(1)));
        assertTrue(get(directory.find("reader", "app")).isEmpty());
    }

    @Test
    void givenLoginsOfAScope_whenSaved_thenThoseOutsideItStay() {
        DatabaseSpec spec = spec(get(catalog.tenants().create("demo")).tenant(), "app");
        get(addDatabase(catalog.databases(), spec));
        List<String> roles = List.of("B", "a", "b", "c", "é");
        String id = spec.databaseId();
        get(catalog.forDatabases()
                .logins(
                        id,
                        LoginScope.ALL,
                        roles.stream().map(role -> login(role, "1")).toList()));

        get(catalog.forDatabases().logins(id, LoginScope.range("B", Optional.of("b")), List.of(login("a", "2"))));
        assertEquals(List.of("1", "2", "-", "1", "1"), verifiers(roles));
        get(catalog.forDatabases().logins(id, LoginScope.named(List.of("a", "b")), List.of(login("b", "3"))));
        assertEquals(List.of("1", "-", "3", "1", "1"), verifiers(roles));
        get(catalog.forDatabases().logins(id, LoginScope.range("c", Optional.empty()), List.of()));
        assertEquals(List.of("1", "-", "3", "1", "-"), verifiers(roles));
    }

    @Test
    void givenPasswordsThatHaveChangedDuringAReset_thenThePresentOnesStay() {
        DatabaseSpec spec = spec(get(catalog.tenants().create("demo")).tenant(), "app");
        get(addDatabase(catalog.databases(), spec));
        String id = spec.databaseId();
        GenerationEvent.Login inherited = login("inherited", "of the parent");
        List<GenerationEvent.Login> earlier = List.of(login("changed", "first"), login("dropped", "second"), inherited);
        get(catalog.forDatabases().replaceLogins(id, "parent", List.of(inherited)));
        get(catalog.forDatabases().logins(id, LoginScope.ALL, earlier));
        get(catalog.forDatabases()
                .logins(id, LoginScope.ALL, List.of(login("changed", "third"), login("inherited", "fourth"))));

        get(catalog.forDatabases().replaceLogins(id, "parent", earlier));

        assertEquals(List.of("third", "-", "of the parent"), verifiers(List.of("changed", "dropped", "inherited")));
        assertEquals(
                List.of(login("changed", "third")), get(catalog.forDatabases().ownLoginsOf(id)));
    }

    @Test
    void givenARestore_thenThePresentLoginsStayWhateverTheWriterReportsAndAnUndoReturnsALostOne() {
        DatabaseSpec spec = spec(get(catalog.tenants().create("demo")).tenant(), "app");
        get(addDatabase(catalog.databases(), spec));
        String id = spec.databaseId();
        List<String> roles = List.of("changed", "dropped", "later");
        List<GenerationEvent.Login> earlier = List.of(login("changed", "first"), login("dropped", "second"));
        List<GenerationEvent.Login> present = List.of(login("changed", "third"), login("later", "fourth"));
        get(catalog.forDatabases().logins(id, LoginScope.ALL, present));

        get(catalog.forDatabases().keepLogins(id, earlier));
        get(catalog.forDatabases().keepLogins(id, earlier));
        get(catalog.forDatabases().logins(id, LoginScope.ALL, earlier));
        assertEquals(List.of("third", "-", "-"), verifiers(roles));

        get(catalog.forDatabases().keepLogins(id, present));
        assertEquals(List.of("third", "-", "fourth"), verifiers(roles));
        assertEquals(Set.copyOf(present), Set.copyOf(get(catalog.forDatabases().ownLoginsOf(id))));

        get(catalog.forDatabases().keepLogins(id, earlier));
        get(catalog.forDatabases().logins(id, LoginScope.named(List.of("later")), List.of()));
        get(catalog.forDatabases().keepLogins(id, present));
        assertEquals(List.of("third", "-", "-"), verifiers(roles), "a role that a session has dropped stays out");
    }

    @Test
    void givenABranchOfRestoredFiles_whenItsParentRenewsTheLoginsDuringTheSeal_thenItGetsThePresentOnes() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec parent = spec(tenant, "parent");
        DatabaseSpec branch = spec(tenant, "app");
        get(addDatabase(catalog.databases(), parent));
        get(addDatabase(catalog.databases(), branch));
        String id = parent.databaseId();
        List<GenerationEvent.Login> restored = List.of(login("changed", "first"), login("dropped", "second"));
        get(catalog.forDatabases().logins(id, LoginScope.ALL, List.of(login("changed", "third"))));
        get(catalog.forDatabases().keepLogins(id, restored));
        List<Long> outdated = get(catalog.roles().wanted(id)).orElseThrow().outdated().stream()
                .map(login -> login.id())
                .toList();
        get(catalog.roles().replaced(id, outdated));

        get(catalog.forDatabases().replaceLogins(branch.databaseId(), id, restored));

        assertEquals(List.of(), get(catalog.roles().wanted(id)).orElseThrow().outdated());
        assertEquals(List.of("third", "-"), verifiers(List.of("changed", "dropped")));
    }

    @Test
    void givenLoginsThatAGatewayHasCached_whenAResetReplacesThem_thenOnlyTheNewOnesAreKnown() {
        DatabaseSpec spec = spec(get(catalog.tenants().create("demo")).tenant(), "app");
        get(addDatabase(catalog.databases(), spec));
        String id = spec.databaseId();
        get(catalog.forDatabases().logins(id, LoginScope.ALL, List.of(login("a", "1"), login("b", "1"))));
        assertEquals(List.of("1", "1", "-"), verifiers(List.of("a", "b", "c")));
        List<GenerationEvent.Login> restored =
                List.of(login("b", "2"), new GenerationEvent.Login("c", "2", Optional.of(1L << 33)));

        get(catalog.forDatabases().replaceLogins(id, "parent", restored));

        assertEquals(List.of("-", "2", "2"), verifiers(List.of("a", "b", "c")));
        assertEquals(Set.copyOf(restored), Set.copyOf(get(catalog.forDatabases().loginsOf(id))));
    }

    private List<String> verifiers(List<String> roles) {
        return roles.stream()
                .map(role -> get(catalog.directory().find(role, "app")))
                .map(found -> found.map(TenantDirectory.Tenant::verifier).orElse("-"))
                .toList();
    }

    private static GenerationEvent.Login login(String role, String verifier) {
        return new GenerationEvent.Login(role, verifier, Optional.empty());
    }
}
