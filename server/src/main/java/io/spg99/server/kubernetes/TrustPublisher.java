package io.spg99.server.kubernetes;

import io.spg99.base.tls.RevokedSerials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the platform's CAs and its revoked certificates into the ConfigMap that every pod mounts. A new pod checks the
 * control nodes against those CAs, and a pod that finds its own certificate revoked joins again. One thread at a time
 * may call it.
 */
public final class TrustPublisher {

    private static final Logger LOG = LoggerFactory.getLogger(TrustPublisher.class);

    /** Somebody may have emptied the ConfigMap. */
    private static final Duration CHECK_AGAIN = Duration.ofMinutes(1);

    private static final Duration RETRY = Duration.ofSeconds(5);

    private final KubernetesApi api;
    private final Path ca;
    private final InstantSource clock;

    private Map<String, String> checked = Map.of();
    private Instant nextCheck = Instant.MIN;
    private boolean failing;

    public TrustPublisher(KubernetesApi api, Path ca, InstantSource clock) {
        this.api = api;
        this.ca = ca;
        this.clock = clock;
    }

    /**
     * Blocks. It makes no request while nothing has changed.
     *
     * @param hasCatalog false while this node's files may be outdated, or of another platform. It then fills only an
     *     empty ConfigMap.
     */
    public void publish(boolean hasCatalog) {
        try {
            Map<String, String> files = Map.of(
                    "ca.crt", Files.readString(ca),
                    "revoked", RevokedSerials.read(RevokedSerials.beside(ca)).text());
            if (files.equals(checked) && clock.instant().isBefore(nextCheck)) {
                return;
            }
            checked = files;
            nextCheck = clock.instant().plus(RETRY);
            Map<String, String> published = api.published();
            if (!published.equals(files) && (hasCatalog || !published.containsKey("ca.crt"))) {
                api.publish(files);
            }
            nextCheck = clock.instant().plus(hasCatalog ? CHECK_AGAIN : RETRY);
            failing = false;
        } catch (IOException e) {
            if (!failing) {
                LOG.warn(
                        "cannot publish the CA in the ConfigMap spg99-ca, which new pods need to join: {}",
                        e.toString());
            }
            failing = true;
        }
    }
}
