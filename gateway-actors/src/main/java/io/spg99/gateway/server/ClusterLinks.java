package io.spg99.gateway.server;

import io.spg99.gateway.cancel.CancelRelay;
import io.spg99.gateway.cancel.SignalRelay;
import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.gateway.wire.SqlError;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/** A Gateway's link to its cluster: while there is none, as its node has been excluded, questions wait for the next one. */
final class ClusterLinks implements TenantDirectory, CancelRouter.Peers {

    /** Less than clients wait for an answer to their login. */
    private static final Duration LIMIT = Duration.ofSeconds(20);

    /** Incomplete while there is none. */
    private volatile CompletableFuture<ClusterLink> present = new CompletableFuture<>();
    /** The one that is there, or was last. */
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

    /** What one that has gone is told is lost: pools say it again to the next. */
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
    public
    CompletionStage<Boolean> cancel(int processId, int secret) {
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
