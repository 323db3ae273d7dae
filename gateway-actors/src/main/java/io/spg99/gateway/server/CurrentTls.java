package io.spg99.gateway.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore.PrivateKeyEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The certificates as their files have them: they are read again when one has changed. Connections keep those they began with. */
final class CurrentTls {

    private static final Logger LOG = LoggerFactory.getLogger(CurrentTls.class);

    /** @param files the time and the size of each generated file */
    private record Seen(List<String> files, Optional<PrivateKeyEntry> operators) {}

    private final GatewaySettings.TlsFiles files;
    private volatile TlsContexts contexts;
    /** What was last read, or could not be used. */
    private volatile Seen seen;

    private CurrentTls(GatewaySettings.TlsFiles files, TlsContexts contexts, Seen seen) {
        this.files = files;
        this.contexts = contexts;
        this.seen = seen;
    }

    /** @throws IOException if one of the files cannot be read or does not hold what it should */
    static CurrentTls load(GatewaySettings.TlsFiles files) throws IOException {
        Seen seen = look(files);
        return new CurrentTls(files, TlsContexts.load(files, seen.operators()), seen);
    }

    TlsContexts get() {
        return contexts;
    }

    /** Blocks; one call at a time. Files that do not fit each other, as in the middle of a change, are left for the next. */
    void check() {
        try {
            Seen now = look(files);
            if (!now.equals(seen)) {
                seen = now;
                contexts = TlsContexts.load(files, now.operators());
                LOG.info("the Gateway has reloaded its certificates: certificate={}", files.serverCertificate());
            }
        } catch (IOException e) {
            LOG.warn("cannot reload the Gateway's certificates, keeping the current ones: {}", e.getMessage());
        }
    }

    private static Seen look(GatewaySettings.TlsFiles files) throws IOException {
        List<String> looks = new ArrayList<>();
        for (Path file : List.of(
                files.serverCertificate(),
                files.serverKey(),
                files.clientCertificate(),
                files.clientKey(),
                files.backendCa())) {
            looks.add(Files.getLastModifiedTime(file) + " " + Files.size(file));
        }
        return new Seen(looks, files.operators().map(Supplier::get));
    }
}
