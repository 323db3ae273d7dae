package io.spg99.compute.server;

import io.spg99.base.tls.LoadedIdentity;
import io.spg99.base.tls.RevokedSerials;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's identity where PostgreSQL can read it: one copy for all servers of a node, which belongs to PostgreSQL's
 * user. When the identity's files change, the copy follows and the servers reload it.
 */
final class TlsFiles implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final TlsIdentity identity;
    private final Path directory;
    private final OsUser user;
    private final Set<PostgresProcess> servers = ConcurrentHashMap.newKeySet();

    /** Counts the changes that need a reload. */
    private final AtomicInteger version = new AtomicInteger();

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            task -> Thread.ofPlatform().name("postgres-certificates").daemon().unstarted(task));

    private LoadedIdentity copied;

    /** It is true if the last check failed, so that a lasting failure is logged once. */
    private boolean failing;

    /** Copies the identity's files to {@code directory}, unless they are there already. */
    TlsFiles(TlsIdentity identity, Path directory, OsUser user) throws IOException {
        this.identity = identity;
        this.directory = directory;
        this.user = user;
        copied = LoadedIdentity.current(identity);
        copy(copied);
    }

    /** Begins to follow the identity's files, until {@link #close}. */
    void follow() {
        long interval = CHECK_INTERVAL.toMillis();
        timer.scheduleWithFixedDelay(this::check, interval, interval, TimeUnit.MILLISECONDS);
    }

    Path certificate() {
        return directory.resolve("server.crt");
    }

    Path key() {
        return directory.resolve("server.key");
    }

    Path ca() {
        return directory.resolve("ca.crt");
    }

    /** The guard library reads this file at each login, so a change needs no reload. */
    private Path revoked() {
        return RevokedSerials.beside(ca());
    }

    /** Starts a server that is told of each later change, including one during its start. Blocks. */
    PostgresProcess start(PostgresProcess.Launch launch) throws IOException {
        int before = version.get();
        PostgresProcess server = PostgresProcess.start(launch);
        servers.add(server);
        server.exit().thenRun(() -> servers.remove(server));
        if (version.get() != before) {
            server.reload();
        }
        return server;
    }

    private synchronized void check() {
        try {
            LoadedIdentity now = LoadedIdentity.current(identity);
            if (!now.equals(copied)) {
                if (copy(now)) {
                    version.incrementAndGet();
                    servers.forEach(PostgresProcess::reload);
                    LOG.info("PostgreSQL servers reload their certificates: servers={}", servers.size());
                }
                copied = now;
            }
            failing = false;
        } catch (IOException | RuntimeException e) {
            if (!failing) {
                LOG.warn("cannot update PostgreSQL's certificates, trying again: directory={}", directory, e);
            }
            failing = true;
        }
    }

    /** Returns whether the servers must reload. */
    private boolean copy(LoadedIdentity from) throws IOException {
        replace(Map.of(revoked(), from.trust().revoked().text()));
        return replace(Map.of(
                ca(), pem(from.trust().authorities()),
                key(), pem("PRIVATE KEY", from.key().getEncoded()),
                certificate(), pem(from.chain())));
    }

    /** Writes all files before it renames any, because a server cannot start with a new key and an old certificate. */
    private boolean replace(Map<Path, String> contents) throws IOException {
        List<Path> changed = new ArrayList<>();
        for (Map.Entry<Path, String> content : contents.entrySet()) {
            Path file = content.getKey();
            if (!Files.exists(file)
                    || !Files.readString(file, StandardCharsets.ISO_8859_1).equals(content.getValue())) {
                user.writePrivate(staged(file), content.getValue().getBytes(StandardCharsets.US_ASCII));
                changed.add(file);
            }
        }
        for (Path file : changed) {
            Files.move(staged(file), file, StandardCopyOption.ATOMIC_MOVE);
        }
        return !changed.isEmpty();
    }

    private static Path staged(Path file) {
        return file.resolveSibling(file.getFileName() + ".new");
    }

    private static String pem(List<X509Certificate> certificates) throws IOException {
        StringBuilder text = new StringBuilder();
        for (X509Certificate certificate : certificates) {
            try {
                text.append(pem("CERTIFICATE", certificate.getEncoded()));
            } catch (CertificateEncodingException e) {
                throw new IOException("cannot encode a certificate", e);
            }
        }
        return text.toString();
    }

    private static String pem(String type, byte[] der) {
        return "-----BEGIN " + type + "-----\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der)
                + "\n-----END " + type + "-----\n";
    }

    @Override
    public void close() {
        timer.shutdown();
    }
}
