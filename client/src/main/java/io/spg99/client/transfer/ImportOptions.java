package io.spg99.client.transfer;

import io.spg99.base.text.Quoting;
import java.util.List;
import java.util.Set;

/**
 * @param jobs how many tables are copied at a time
 * @param checksums whether the tables' contents are compared, and not only their row counts
 * @param accepted the differences that do not block the import
 */
public record ImportOptions(
        int jobs,
        List<String> excludedSchemas,
        List<String> excludedExtensions,
        boolean checksums,
        Set<Difference> accepted) {

    public ImportOptions {
        excludedSchemas = List.copyOf(excludedSchemas);
        excludedExtensions = List.copyOf(excludedExtensions);
        accepted = Set.copyOf(accepted);
    }

    /** Turns the blockers that the user has accepted into warnings. */
    public List<ImportFinding> judge(List<ImportFinding> findings) {
        return findings.stream().map(finding -> finding.judged(accepted)).toList();
    }

    /** A condition that the row {@code n} of pg_namespace is a schema that is copied. */
    public String copiedSchema() {
        StringBuilder condition = new StringBuilder("n.nspname !~ '^pg_' AND n.nspname NOT IN ('information_schema'");
        excludedSchemas.forEach(schema -> condition.append(", ").append(Quoting.literal(schema)));
        return condition.append(")").toString();
    }
}
