package io.spg99.lifecycle.model;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import java.util.List;

/**
 * The result of a major upgrade, as the journal stores it and the API shows it.
 *
 * @param restorePoint the name of the point that has the last moment on the former version
 * @param affectedIndexes those that were not rebuilt, although the new version treats some letters differently
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record Upgraded(String restorePoint, List<String> affectedIndexes) {

    public Upgraded {
        affectedIndexes = List.copyOf(affectedIndexes);
    }
}
