package io.spg99.gateway.frontend;

import io.spg99.gateway.backend.ServerPools;
import io.spg99.gateway.cancel.CancelKeys;
import io.spg99.gateway.cancel.CancelRouter;
import io.spg99.gateway.login.ApiMark;
import io.spg99.gateway.login.LoginBackoff;
import io.spg99.gateway.login.MockVerifiers;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.gateway.metrics.GatewayMetrics;
import io.spg99.gateway.settings.GatewaySettings;
import io.spg99.gateway.tls.CurrentTls;
import io.spg99.gateway.tls.TlsContexts;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * What all client connections of one Gateway share.
 *
 * @param tenants     tells who may log in
 * @param connections the open client connections, for the orderly stop
 * @param places      keeps the client connections within their limits
 * @param ids         numbers the connections, for the log
 * @param loginWatch  ends the sessions of temporary logins that have ended
 * @param apiMark     marks the sessions whose egress the HTTP API counts; it is empty while none is known
 */
record FrontendContext(
        TenantDirectory tenants,
        GatewaySettings settings,
        CurrentTls currentTls,
        MockVerifiers mocks,
        LoginBackoff backoff,
        GatewayMetrics metrics,
        CancelRouter cancels,
        SecureRandom random,
        Set<ClientConnection> connections,
        ClientPlaces places,
        AtomicLong ids,
        ServerPools pools,
        LoginWatch loginWatch,
        AtomicReference<Optional<ApiMark>> apiMark) {

    /** Returns the certificates for a connection that begins now. */
    TlsContexts tls() {
        return currentTls.get();
    }

    CancelKeys cancelKeys() {
        return cancels.keys();
    }
}
