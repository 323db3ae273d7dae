package io.spg99.control.sibling;

import io.netty.util.NetUtil;
import io.spg99.base.text.Digests;
import io.spg99.catalog.tenant.MaintenanceDatabases;
import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingAnswer.Message;
import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.compute.sibling.SiblingService;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.pgwire.SqlError;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/** A Gateway's directory that has a control node create {@code postgres} or {@code template1} at its first login. */
public record MaintenanceLogins(TenantDirectory catalog, SiblingService service) implements TenantDirectory {

    @Override
    public CompletionStage<Optional<Tenant>> find(String pgUser) {
        return catalog.find(pgUser);
    }

    @Override
    public CompletionStage<Optional<Tenant>> find(String user, String database) {
        return catalog.find(user, database);
    }

    @Override
    public CompletionStage<Set<String>> validLogins(Set<String> ids) {
        return catalog.validLogins(ids);
    }

    @Override
    public CompletionStage<Boolean> isAdministrator(String apiKey) {
        return catalog.isAdministrator(apiKey);
    }

    @Override
    public void admitted(String user, Tenant role, String database) {
        catalog.admitted(user, role, database);
    }

    @Override
    public CompletionStage<Optional<SqlError>> create(String pgUser, String database, SocketAddress client) {
        if (!MaintenanceDatabases.NAMES.contains(database)) {
            return catalog.create(pgUser, database, client);
        }
        return ask(pgUser, database, client, Map.of())
                .thenApply(answer -> answer.message()
                        .filter(message -> !message.sqlState().equals(StatementRefusal.DUPLICATE))
                        .map(message -> error(database, message)));
    }

    /**
     * Test runners log in to {@code postgres} as the application's role. If it gets no access, the catalog says why.
     */
    @Override
    public CompletionStage<Optional<SqlError>> open(Tenant role, String database, SocketAddress client) {
        if (!database.equals(MaintenanceDatabases.POSTGRES)) {
            return catalog.open(role, database, client);
        }
        String proved = Digests.sha256Hex(role.verifier());
        return ask(role.owner(), database, client, Map.of(SiblingRequest.AS_ROLE, role.pgUser(), "verifier", proved))
                .thenCompose(answer -> catalog.open(role, database, client));
    }

    private CompletionStage<SiblingAnswer> ask(
            String pgUser, String database, SocketAddress client, Map<String, String> more) {
        Map<String, String> options = new HashMap<>(more);
        if (client instanceof InetSocketAddress socket && !socket.isUnresolved()) {
            options.put("client", NetUtil.toAddressString(socket.getAddress()));
        }
        return service.ask(
                new SiblingRequest(UUID.randomUUID().toString(), pgUser, SiblingRequest.Kind.OPEN, database, options),
                () -> true);
    }

    /** Tools go on with another database after 3D000, which is right while the platform cannot create this one. */
    private static SqlError error(String database, Message message) {
        return message.sqlState().equals(StatementRefusal.WRONG_STATE)
                ? new SqlError(
                        StatementRefusal.UNKNOWN_DATABASE,
                        "database \"" + database + "\" does not exist",
                        "It cannot be created: " + message.text() + ".")
                : new SqlError(message.sqlState(), message.text(), message.hint());
    }
}
