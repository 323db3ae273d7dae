package io.spg99.client.transfer;

import java.util.List;

/**
 * @param jobs how many tables are copied at a time
 * @param checksums whether the tables' contents are compared, and not only their row counts
 */
public record ImportOptions(
        int jobs, List<String> excludedSchemas, List<String> excludedExtensions, boolean checksums) {

    public ImportOptions(int jobs, List<String> excludedSchemas, List<String> excludedExtensions) {
        this(jobs, excludedSchemas, excludedExtensions, true);
    }

    public ImportOptions {
        excludedSchemas = List.copyOf(excludedSchemas);
        excludedExtensions = List.copyOf(excludedExtensions);
    }

    /** A condition that the row {@code n} of pg_namespace is a schema that is copied. */
    public String copiedSchema() {
        StringBuilder condition = new StringBuilder("n.nspname !~ '^pg_' AND n.nspname NOT IN ('information_schema'");
        excludedSchemas.forEach(schema -> condition.append(", ").append(Sql.literal(schema)));
        return condition.append(")").toString();
    }
}
