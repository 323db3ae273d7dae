package io.spg99.client.transfer;

import io.spg99.client.postgres.MajorVersions;
import io.spg99.settings.SortOrder;
import java.util.List;
import java.util.Set;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class TransferFixtures {

    private TransferFixtures() {}

    public static ImportOptions importOptions(int jobs, List<String> excludedSchemas, List<String> excludedExtensions) {
        return new ImportOptions(jobs, excludedSchemas, excludedExtensions, true, Set.of());
    }

    public static TargetFacts assumed() {
        return TargetFacts.assumed(SortOrder.CODE_POINTS, MajorVersions.BUNDLED);
    }
}
