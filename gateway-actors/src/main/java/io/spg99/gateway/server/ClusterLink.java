package io.spg99.gateway.server;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.gateway.backend.PoolClients;
import io.spg99.gateway.backend.ServerPools;
import io.spg99.gateway.cancel.CancelRelay;
import io.spg99.gateway.cancel.CancelRouter;
import io.spg99.gateway.cancel.SignalRelay;
import io.spg99.gateway.client.ClientService;
import io.spg99.gateway.client.ListenerService;
import io.spg99.gateway.lease.DatabaseLeases;
import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.lease.LeaseMetrics;
import io.spg99.gateway.lease.LeaseSettings;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.gateway.tls.CurrentTls;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;

/**
 * The parts of a Gateway that exist only while its node is a member of the cluster.
 *
 * @param tenants tells who may log in
 * @param registry holds the leases
 * @param ended completes when the registry has stopped, also after a failure
 * @param cancels takes cancel requests that reached other Gateways
 * @param signals takes the signals that SQL at other Gateways sends to this one's clients
 * @param clients answers the API's questions about this Gateway's clients
 * @param reload the periodic check for changed certificates
 */
record ClusterLink(
        ActorSystem<?> system,
        TenantDirectory tenants,
        ActorRef<GatewayRegistry.Command> registry,
        CompletionStage<Done> ended,
        ActorRef<CancelRelay.Command> cancels,
        ActorRef<SignalRelay.Command> signals,
        ActorRef<ClientService.Command> clients,
        ActorRef<ListenerService.Command> listeners,
        Cancellable reload) {

    static ClusterLink open(
            ServerPools pools,
            ActorSystem<?> system,
            TenantDirectory tenants,
            DatabaseLeases databases,
            LeaseSettings leases,
            LeaseMetrics metrics) {
        CurrentTls tls = pools.gateway().tls();
        CancelRouter router = pools.gateway().cancels();
        CompletableFuture<Done> ended = new CompletableFuture<>();
        return new ClusterLink(
                system,
                tenants,
                Supervisor.of(system)
                        .spawn(
                                GatewayRegistry.create(
                                        leases, databases, metrics, () -> ended.complete(Done.getInstance())),
                                leases.gateway(),
                                OnFailure.END_NODE_UNTIL_DONE),
                ended,
                Supervisor.of(system)
                        .spawn(
                                CancelRelay.create(router.keys().tagsOfCancelRequests(), router::cancelHere),
                                leases.gateway() + "-cancels",
                                OnFailure.RESTART_UNTIL_DONE),
                Supervisor.of(system)
                        .spawn(
                                SignalRelay.create(router.keys().tag(), router::signalHere),
                                leases.gateway() + "-signals",
                                OnFailure.RESTART_UNTIL_DONE),
                Supervisor.of(system)
                        .spawn(
                                ClientService.create(new PoolClients(pools)),
                                leases.gateway() + "-clients",
                                OnFailure.RESTART_UNTIL_DONE),
                Supervisor.of(system)
                        .spawn(
                                ListenerService.create(pools::listenAgain),
                                leases.gateway() + "-listeners",
                                OnFailure.RESTART_UNTIL_DONE),
                system.scheduler()
                        .scheduleWithFixedDelay(
                                tls.interval(),
                                tls.interval(),
                                tls::check,
                                system.dispatchers().lookup(DispatcherSelector.blocking())));
    }

    /** Completes when no pool is called any more; pools keep their leases. */
    CompletionStage<Done> leave() {
        close();
        registry.tell(GatewayRegistry.Leave.INSTANCE);
        return ended;
    }

    /** Gives the leases back, and completes when no pool is called any more. */
    CompletionStage<Done> stop() {
        registry.tell(GatewayRegistry.Stop.INSTANCE);
        return ended;
    }

    /** Stops everything but the leases, which are returned when the last client has gone. */
    void close() {
        reload.cancel();
        cancels.tell(CancelRelay.Stop.INSTANCE);
        signals.tell(SignalRelay.Stop.INSTANCE);
        clients.tell(ClientService.Stop.INSTANCE);
        listeners.tell(ListenerService.Stop.INSTANCE);
    }
}
