import java.util.List;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.DatabasesApi;
import org.openapitools.client.api.SystemApi;
import org.openapitools.client.api.TenantsApi;
import org.openapitools.client.model.ChangeDatabase;
import org.openapitools.client.model.CreateDatabase;
import org.openapitools.client.model.CreateTenant;

/** Calls of each kind, by the client that openapi-generator makes: read, create, make so, change, delete. */
public class Use {
    public static void main(String[] arguments) throws Exception {
        ApiClient client = new ApiClient().setBasePath(arguments[0]);
        client.setBearerToken(arguments[1]);
        client.setReadTimeout(60_000); // the machine may be busy
        TenantsApi tenants = new TenantsApi(client);
        DatabasesApi databases = new DatabasesApi(client);
        check(new SystemApi(client).getHealth(null).getReady());
        check(tenants.createTenant(new CreateTenant().name("java"), null).getPgPassword() != null);
        check(databases.createDatabase("java", new CreateDatabase().name("one"), null).getName().equals("one"));
        check(databases.ensureDatabase("java", "two", new ChangeDatabase().idleTimeout("1h"), null).getName().equals("two"));
        check(databases.changeDatabase("java", "one", new ChangeDatabase().idleTimeout("2h"), null, null).getIdleTimeout().equals("2h"));
        check(databases.listDatabases("java", null, null, null, null, null, null, null).getTotal() == 2);
        databases.deleteDatabase("java", "two", null, null, null, null);
        try {
            databases.getDatabase("java", "none");
            check(false);
        } catch (ApiException e) {
            check(e.getCode() == 404);
        }
        System.out.println("done");
    }

    private static void check(boolean right) {
        if (!right) {
            throw new AssertionError("not as expected");
        }
    }
}
