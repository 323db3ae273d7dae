package io.spg99.control.wiring;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.spg99.catalog.Catalog;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.cluster.Health;
import io.spg99.control.cluster.KeyRotation;
import io.spg99.control.cluster.NodeAdmission;
import io.spg99.control.cluster.UnknownTimelines;
import io.spg99.control.http.ApiPort;
import io.spg99.control.http.ApiSettings;
import io.spg99.gateway.login.ApiMark;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.metrics.Meter;
import java.net.BindException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Starts the whole API of a control node. Only {@link ApiWiring} reads these components, and gives each feature what it
 * needs of them.
 *
 * @param gatewayAddress the {@code host:port} that clients connect to, for DSNs
 * @param gatewayCa      the certificate of the Gateway's CA in PEM, for clients that verify it
 * @param admission      lets other machines join
 * @param meter          takes the egress of SQL over HTTP
 * @param apiMark        tells a Gateway that the API counts that egress
 * @param recoveries     how often the platform was recovered from its bucket
 */
public record ControlApi(
        Catalog catalog,
        Databases databases,
        Secrets secrets,
        Health health,
        PrometheusMeterRegistry meters,
        Supplier<String> gatewayAddress,
        String gatewayCa,
        NodeAdmission admission,
        ClusterNodes nodes,
        Meter meter,
        Optional<ApiMark> apiMark,
        Histories histories,
        Optional<KeyRotation> rotation,
        Optional<UnknownTimelines> unknownTimelines,
        int recoveries) {

    /**
     * Serves the API until the port is closed. Fails with a {@link BindException} that names the address if that is not
     * free.
     */
    public CompletionStage<ApiPort> start(ActorSystem<?> system, ApiSettings settings) {
        return ApiPort.open(system, settings, new ApiWiring(system, settings, this).start());
    }

    /** Serves the API at the port where {@link EarlyApi} has answered so far. */
    public void follow(ApiPort early, ActorSystem<?> system, ApiSettings settings) {
        early.answerWith(new ApiWiring(system, settings, this).start());
    }

    /** Returns {@link #gatewayCa}, or what has replaced it since the start. */
    public String currentCa() {
        return admission.trustedCas().orElse(gatewayCa);
    }
}
