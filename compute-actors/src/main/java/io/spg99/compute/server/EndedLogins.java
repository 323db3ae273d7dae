package io.spg99.compute.server;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a node's servers which temporary logins have ended, so that a revocation needs no Gateway and no connection. A
 * backend keeps touching a file with the ID of its login, and ends when it finds that file renamed
 * ({@code session_ending.h}). The catalog is not asked while there is no such file.
 */
public final class EndedLogins {

    /** A backend checks as often, so a revocation takes about two seconds. */
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    /** A file outlasts its backends, because a Gateway that thaws may give the login to another one. */
    static final Duration KEPT_UNUSED = Duration.ofMinutes(10);

    static final String DIRECTORY = "spg99_logins";

    private static final Logger LOG = LoggerFactory.getLogger(EndedLogins.class);

    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(4);

    private static final String ENDED = ".ended";
    private static final Pattern FILE = Pattern.compile("[0-9a-f]{1,20}(\\.ended)?");

    private final Supplier<List<Path>> servers;
    private final Function<Set<String>, CompletionStage<Set<String>>> validAmong;
    private final Clock clock;

    /** Whether the last check has failed. An outage is logged once. */
    private volatile boolean failing;

    /** @param servers returns their data directories */
    EndedLogins(
            Supplier<List<Path>> servers, Function<Set<String>, CompletionStage<Set<String>>> validAmong, Clock clock) {
        this.servers = servers;
        this.validAmong = validAmong;
        this.clock = clock;
    }

    /** Blocks. */
    public void check() {
        List<File> files = servers.get().stream()
                .flatMap(pgdata -> RunDirectory.children(pgdata.resolve(DIRECTORY)).stream())
                .map(Path::toFile)
                .filter(file -> FILE.matcher(file.getName()).matches())
                .toList();
        Set<String> asked = files.stream()
                .map(File::getName)
                .filter(name -> !name.endsWith(ENDED))
                .collect(Collectors.toSet());
        try {
            Set<String> valid = asked.isEmpty()
                    ? asked
                    : CompletableFuture.completedFuture(asked)
                            .thenCompose(validAmong)
                            .get(ANSWER_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
            files.forEach(file -> update(file, asked.contains(file.getName()) && !valid.contains(file.getName())));
            failing = false;
        } catch (ExecutionException | TimeoutException e) {
            if (!failing) {
                LOG.info("cannot check the servers for revoked logins, will retry: reason={}", e.toString());
            }
            failing = true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A rename also works on a full disk. */
    private void update(File file, boolean hasEnded) {
        try {
            if (hasEnded) {
                Files.move(file.toPath(), Path.of(file + ENDED), StandardCopyOption.ATOMIC_MOVE);
            } else if (clock.millis() - file.lastModified() > KEPT_UNUSED.toMillis()) {
                Files.delete(file.toPath());
            }
        } catch (NoSuchFileException serverHasEnded) {
            LOG.debug("a login's file is gone: file={}", file);
        } catch (IOException e) {
            LOG.warn("cannot update a login's file, will retry: file={} reason={}", file, e.toString());
        }
    }
}
