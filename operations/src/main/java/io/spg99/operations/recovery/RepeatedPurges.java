package io.spg99.operations.recovery;

import io.spg99.base.file.DurableFiles;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.setting.Protection;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.settings.DatabaseSetting;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Purges the databases again that the recovered catalog still has. A control node needs no access to the bucket, so
 * the recovery leaves their IDs in a file of the first node's data directory. All methods block.
 *
 * @param data the data directory
 */
public record RepeatedPurges(Path data, Databases databases) {

    private static final Logger LOG = LoggerFactory.getLogger(RepeatedPurges.class);

    private static final String FILE = "purged-databases";

    /** A node that starts waits for this long, and then opens its API. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(30);

    /** Replaces the list of the databases to purge. */
    static void write(Path data, Collection<String> ids) throws IOException {
        if (ids.isEmpty()) {
            Files.deleteIfExists(data.resolve(FILE));
        } else {
            DurableFiles.write(data.resolve(FILE), (String.join("\n", ids) + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Asks for each purge that has not begun yet. Returns true if none is left. */
    public boolean run() {
        try {
            if (!Files.exists(data.resolve(FILE))) {
                return true;
            }
            List<String> left = new ArrayList<>();
            for (String id : Files.readAllLines(data.resolve(FILE))) {
                if (!id.isBlank() && !purge(id)) {
                    left.add(id);
                }
            }
            write(data, left);
            return left.isEmpty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (IOException | ExecutionException | TimeoutException e) {
            // If one actor does not answer, the node must not wait as long for each of the others.
            LOG.warn("cannot repeat the purges from before the recovery, will retry: reason={}", e.toString());
            return false;
        }
    }

    private boolean purge(String id) throws InterruptedException, ExecutionException, TimeoutException {
        DatabaseReply reply = databases
                .describe(id)
                .thenCompose(found -> found instanceof DatabaseReply.Described described
                        ? unprotect(id, described.view())
                        : CompletableFuture.completedStage(found))
                .thenCompose(unprotected -> databases.purge(id, true))
                .toCompletableFuture()
                .get(ANSWER_LIMIT.toSeconds(), TimeUnit.SECONDS);
        if (reply instanceof DatabaseReply.Accepted || reply instanceof DatabaseReply.NotFound) {
            return true;
        }
        LOG.warn("cannot repeat a purge from before the recovery, will retry: database={} reply={}", id, reply);
        return false;
    }

    /** The user had turned the protection off for the purge, but the catalog may be older than that. */
    private CompletionStage<DatabaseReply> unprotect(String id, DatabaseView view) {
        return Protection.isOn(view.more())
                ? databases.change(
                        id,
                        StoredSettings.with(StoredSettings.tunables(view), DatabaseSetting.PROTECTED, "false"),
                        Optional.empty())
                : CompletableFuture.completedStage(new DatabaseReply.Described(view));
    }
}
