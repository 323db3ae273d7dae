package io.spg99.control.operation;

import com.typesafe.config.Config;
import io.spg99.postgres.PostgresMajor;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * What the platform offers to new databases.
 *
 * @param installed asks the nodes
 * @param libraries those that a database may preload
 */
public record OfferedVersions(
        PostgresMajor byDefault, Supplier<CompletionStage<InstalledBuilds>> installed, List<String> libraries) {

    public static final String SETTING = "spg99.lifecycle.default-postgres-version";

    /** Follows the name of the setting. */
    public static final String RULE = "(or SPG99_DEFAULT_POSTGRES_VERSION) must be " + PostgresMajor.alternatives();

    /** @throws IllegalArgumentException if the operator's default is no known version */
    public static PostgresMajor defaultIn(Config config) {
        String text = String.valueOf(config.getAnyRef(SETTING));
        // Compose passes a variable that is not set as an empty one.
        return text.isBlank()
                ? PostgresMajor.BUNDLED
                : PostgresChoice.parse(text)
                        .orElseThrow(() -> new IllegalArgumentException(SETTING + " " + RULE + ": actual=" + text));
    }
}
