package io.spg99.compute.sibling;

import io.spg99.postgres.OsUser;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers the requests that sessions leave in their server's data directory. A session announces its file with a line
 * in the log, and waits for a file with the answer. The directory tells which database asks, so a request cannot speak
 * for another one. It is thread-safe.
 */
public final class RequestFiles {

    public static final String LIBRARY = "spg99_databases";

    private static final Logger LOG = LoggerFactory.getLogger(RequestFiles.class);

    private static final String ANNOUNCEMENT = LIBRARY + ": request ";
    private static final Pattern TOKEN = Pattern.compile(ANNOUNCEMENT + "(\\d{1,10}\\.\\d{1,30})$");

    private static final SiblingAnswer FAILED = SiblingAnswer.error(
            "XX000",
            "the platform could not process the request",
            "The statement may have taken effect. The node's log has the cause.");

    /** The server whose log announces a request. */
    public record Server(Path pgdata, String databaseId) {}

    private final OsUser user;
    private final Executor blocking;

    /** A session waits for each of these files, so the connections limit their number. */
    private final Set<Path> underWay = ConcurrentHashMap.newKeySet();

    private volatile SiblingService service = SiblingService.NONE;

    public RequestFiles(OsUser user, Executor blocking) {
        this.user = user;
        this.blocking = blocking;
    }

    public void use(SiblingService next) {
        service = next;
    }

    /** Returns false if the line announces no request. A tenant can log such a line too, but cannot write the file. */
    public boolean accept(Server server, String line) {
        Matcher token = line.contains(ANNOUNCEMENT) ? TOKEN.matcher(line) : null;
        if (token == null || !token.find()) {
            return false;
        }
        Path request = server.pgdata().resolve("spg99_request." + token.group(1));
        Path answer = server.pgdata().resolve("spg99_answer." + token.group(1));
        if (Files.exists(request) && !Files.exists(answer) && underWay.add(request)) {
            CompletableFuture.supplyAsync(() -> ask(server, request), blocking)
                    .thenCompose(asked -> asked)
                    .exceptionally(failure -> {
                        LOG.warn("a request about another database failed: database={}", server.databaseId(), failure);
                        return FAILED;
                    })
                    .thenAcceptAsync(outcome -> write(server, outcome, request, answer), blocking)
                    .whenComplete((done, failure) -> underWay.remove(request));
        }
        return true;
    }

    private CompletionStage<SiblingAnswer> ask(Server server, Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            Optional<SiblingRequest> request = RequestCodec.read(
                    in.readNBytes(RequestCodec.MAX_REQUEST_BYTES),
                    UUID.randomUUID().toString(),
                    server.databaseId());
            return service.ask(
                    request.orElseThrow(() -> new IOException("malformed request")), () -> Files.exists(file));
        } catch (NoSuchFileException sessionHasLeft) {
            return CompletableFuture.completedStage(FAILED);
        } catch (IOException e) {
            return CompletableFuture.failedStage(e);
        }
    }

    private void write(Server server, SiblingAnswer outcome, Path request, Path answer) {
        Path incomplete = answer.resolveSibling(answer.getFileName() + ".incomplete");
        try {
            if (Files.exists(request)) {
                user.writePrivate(incomplete, RequestCodec.write(outcome, server.databaseId()));
                Files.move(incomplete, answer, StandardCopyOption.ATOMIC_MOVE);
            }
        } catch (IOException e) {
            LOG.info("cannot give a session its answer: database={} reason={}", server.databaseId(), e.toString());
        }
    }
}
