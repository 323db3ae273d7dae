package io.spg99.lifecycle.database;

import io.spg99.lifecycle.model.Tunables;
import io.spg99.settings.DatabaseSetting;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Says whether the data of a deleted database is kept.
 *
 * @param period for how long; zero makes every deletion final
 * @param reserve takes a database's ID, and keeps programs that cannot read a hidden database from starting while that
 *     database exists. Its result is false if such a program is a member already.
 */
public record DeletionPolicy(Duration period, Function<String, CompletionStage<Boolean>> reserve) {

    public static final String SETTING = "spg99.lifecycle.keep-deleted";

    public static final DeletionPolicy FINAL =
            new DeletionPolicy(Duration.ZERO, id -> CompletableFuture.completedStage(false));

    /** Tests and previews create and delete databases by the hundred. */
    private static final Duration FOR_SHORT_LIVED = Duration.ofHours(1);

    public Duration periodOf(Tunables settings) {
        boolean shortLived = settings.retention().expiresAt().isPresent()
                || Boolean.parseBoolean(DatabaseSetting.SQL_MANAGED.valueIn(settings.more()));
        return shortLived && period.compareTo(FOR_SHORT_LIVED) > 0 ? FOR_SHORT_LIVED : period;
    }
}
