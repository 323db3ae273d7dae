package io.spg99.gateway.server;

import io.spg99.gateway.cancel.CancelKeys;
import io.spg99.gateway.cancel.CancelRelay;
import io.spg99.gateway.cancel.CancelRouter;
import io.spg99.gateway.cancel.SignalRelay;
import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.pgwire.SqlError;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/** Holds a Gateway's link to its cluster. While its node is excluded, questions wait for the next link. */
final class ClusterLinks implements TenantDirectory, CancelRouter.Peers {

    /** It is shorter than the time that clients wait for an answer to their login. */
    private static final Duration LIMIT = Duration.ofSeconds(20);

    /** It is incomplete while the Gateway has no link. */
    private volatile CompletableFuture<ClusterLink> present = new CompletableFuture<>();
    /** The current link, or else the last one. */
    private volatile Optional<ClusterLink> latest = Optional.empty();

    /** Replaces the current link, also if nobody has reported its loss. */
    synchronized void set(ClusterLink next) {
        latest = Optional.of(next);
        if (!present.complete(next)) {
            present = CompletableFuture.completedFuture(next);
        }
    }

    /** Later questions wait for the next link, together with those that are waiting already. */
    synchronized void lose() {
        if (present.isDone()) {
            present = new CompletableFuture<>();
        }
    }

    ClusterLink latest() {
        return latest.orElseThrow();
    }

    /** Messages to the registry of a lost link are lost too. The pools repeat them to the next one. */
    ActorRef<GatewayRegistry.Command> registry() {
        return latest().registry();
    }

    @Override
    public CompletionStage<Optional<Tenant>> find(String pgUser) {
        return ask(link -> link.tenants().find(pgUser));
    }

    @Override
    public CompletionStage<Optional<Tenant>> find(String user, String database) {
        return ask(link -> link.tenants().find(user, database));
    }

    @Override
    public CompletionStage<Optional<SqlError>> create(String pgUser, String database, SocketAddress client) {
        return ask(link -> link.tenants().create(pgUser, database, client));
    }

    @Override
    public CompletionStage<Optional<SqlError>> open(Tenant role, String database, SocketAddress client) {
        return ask(link -> link.tenants().open(role, database, client));
    }

    @Override
    public void admitted(String user, Tenant role, String database) {
        latest().tenants().admitted(user, role, database);
    }

    @Override
    public CompletionStage<Set<String>> validLogins(Set<String> ids) {
        return ask(link -> link.tenants().validLogins(ids));
    }

    @Override
    public CompletionStage<Boolean> isAdministrator(String apiKey) {
        return ask(link -> link.tenants().isAdministrator(apiKey));
    }

    @Override
    public CompletionStage<Boolean> cancel(int processId, int secret) {
        return ask(link -> CancelRelay.forward(link.system(), CancelKeys.tag(processId), processId, secret));
    }

    @Override
    public CompletionStage<SignalRelay.Outcome> signal(SignalRelay.Signal signal) {
        return ask(link -> SignalRelay.forward(link.system(), CancelKeys.tag(signal.processId()), signal));
    }

    private <T> CompletionStage<T> ask(Function<ClusterLink, CompletionStage<T>> question) {
        CompletableFuture<ClusterLink> link = present;
        return link.isDone()
                ? link.thenCompose(question)
                : link.copy().orTimeout(LIMIT.toMillis(), TimeUnit.MILLISECONDS).thenCompose(question);
    }
}
