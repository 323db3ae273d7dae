package io.spg99.gateway.tls;

import io.spg99.base.tls.FollowedFiles;
import io.spg99.base.tls.RevokedSerials;
import io.spg99.gateway.settings.GatewaySettings;
import java.io.IOException;
import java.security.KeyStore.PrivateKeyEntry;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current certificates, which are reloaded when one of their files has changed. A connection keeps those with which
 * it began.
 */
public final class CurrentTls {

    private static final Logger LOG = LoggerFactory.getLogger(CurrentTls.class);

    /** The platform's own files are checked at least this often, so that a revocation applies within seconds. */
    private static final Duration GENERATED_INTERVAL = Duration.ofSeconds(1);

    private final GatewaySettings.TlsFiles files;
    private final FollowedFiles<TlsContexts> generated;
    private volatile TlsContexts contexts;

    /** The operator's pair as it was last read, and when. */
    private Optional<PrivateKeyEntry> operators;

    private long operatorsReadNanos = System.nanoTime();

    private CurrentTls(GatewaySettings.TlsFiles files) throws IOException {
        this.files = files;
        generated = new FollowedFiles<>(
                List.of(
                        files.serverCertificate(),
                        files.serverKey(),
                        files.clientCertificate(),
                        files.clientKey(),
                        files.backendCa(),
                        RevokedSerials.beside(files.backendCa())),
                replacing -> TlsContexts.load(files, replacing));
        operators = files.operators().map(Supplier::get);
        contexts = generated.get().withOperators(operators);
    }

    /** @throws IOException if one of the files cannot be read or does not hold what it should */
    public static CurrentTls load(GatewaySettings.TlsFiles files) throws IOException {
        return new CurrentTls(files);
    }

    public TlsContexts get() {
        return contexts;
    }

    /** How often to call {@link #check}. */
    public Duration interval() {
        return Collections.min(List.of(files.reloadInterval(), GENERATED_INTERVAL));
    }

    /** Blocks. */
    public synchronized void check() {
        Optional<PrivateKeyEntry> before = operators;
        if (System.nanoTime() - operatorsReadNanos >= files.reloadInterval().toNanos()) {
            operators = files.operators().map(Supplier::get);
            operatorsReadNanos = System.nanoTime();
        }
        try {
            TlsContexts now = generated.get();
            if (!now.backend.equals(contexts.backend) || !operators.equals(before)) {
                contexts = now.withOperators(operators);
                LOG.info("the Gateway has reloaded its certificates: certificate={}", files.serverCertificate());
            }
        } catch (IOException e) {
            LOG.warn("cannot reload the Gateway's certificates, keeping the current ones: {}", e.getMessage());
        }
    }
}
