package io.spg99.lifecycle.http;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.spg99.gateway.login.ApiMark;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.Secrets;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.metrics.Meter;
import io.spg99.lifecycle.operation.Sources;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * What the API works with.
 *
 * @param gatewayAddress {@code host:port} that clients connect to, for DSNs
 * @param gatewayCa      certificate of who vouches for it, in PEM: for clients that verify
 * @param admission      of other machines
 * @param nodes          those that there are
 * @param meter          takes the egress of SQL over HTTP
 * @param apiMark        tells a Gateway that the API counts that egress
 */
public record ApiServices(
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
        Optional<UnknownTimelines> unknownTimelines) {

    /** {@link #gatewayCa}, or what has replaced it since the start. */
    public String currentCa() {
        return admission.trustedCas().orElse(gatewayCa);
    }

    Sources sources() {
        return new Sources(catalog, histories);
    }
}
