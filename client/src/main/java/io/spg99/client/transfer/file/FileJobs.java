package io.spg99.client.transfer.file;

import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.SourceJobs;
import io.spg99.client.transfer.dump.DumpStatement;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds out, in a dump, whether it has pg_cron and which databases its jobs name. */
final class FileJobs {

    /** No name or valid schedule is longer. Of a command, no more than this is kept either. */
    private static final int FIELD_BYTES = 2048;

    private static final int MOST_NAMES = 100;

    private final Set<String> named = new HashSet<>();
    private final Set<String> unsupportedSchedules = new HashSet<>();
    private Optional<String> database = Optional.empty();
    private boolean hasExtension;
    private boolean fromPlatform;

    /** Reads the rows of one COPY. It ignores those of other tables. */
    final class Rows {

        private final List<String> columns;
        private final List<String> row = new ArrayList<>();
        private final ByteArrayOutputStream field = new ByteArrayOutputStream();

        private Rows(List<String> columns) {
            this.columns = columns;
        }

        void write(byte[] bytes, int offset, int length) {
            for (int i = offset; !columns.isEmpty() && i < offset + length; i++) {
                if (bytes[i] == '\t' || bytes[i] == '\n') {
                    endField(bytes[i] == '\n');
                } else if (field.size() < FIELD_BYTES) {
                    field.write(bytes[i]);
                }
            }
        }

        private void endField(boolean endsRow) {
            if (row.size() < columns.size()) {
                row.add(field.toString(StandardCharsets.UTF_8).replace("\\\\", "\\"));
            }
            field.reset();
            if (endsRow) {
                if (!value("active").equals("f") && !value("database").isEmpty() && named.size() < MOST_NAMES) {
                    named.add(value("database"));
                }
                // COPY writes tabs and line ends as escapes.
                String schedule = value("schedule").replaceAll("\\\\[tnrfv]", " ");
                if (!value("active").equals("f")
                        && columns.contains("schedule")
                        && SourceJobs.isUnsupported(schedule)
                        && unsupportedSchedules.size() < MOST_NAMES) {
                    unsupportedSchedules.add(schedule);
                }
                row.clear();
            }
        }

        private String value(String column) {
            int index = columns.indexOf(column);
            return index >= 0 && index < row.size() ? row.get(index) : "";
        }
    }

    void add(DumpStatement statement) {
        if (statement.startsWith("CREATE DATABASE")) {
            database = Optional.of(statement.value(2));
        } else if (StatementTreatment.extension(statement).equals(Optional.of(SourceJobs.EXTENSION))) {
            hasExtension |= statement.startsWith("CREATE");
            fromPlatform |= statement.text().contains(SourceJobs.PLATFORM);
        }
    }

    Rows rowsOf(DumpStatement copy) {
        boolean ofJobs = copy.value(1).equals("cron")
                && copy.has(2, ".")
                && copy.value(3).equals("job");
        return new Rows(
                ofJobs ? List.of(copy.written(4).replaceAll("[()\"\\s]", "").split(",", -1)) : List.of());
    }

    List<ImportFinding> aboutSchedules() {
        return SourceJobs.aboutSchedules(unsupportedSchedules);
    }

    /** Returns empty if no jobs are loaded. */
    Optional<SourceJobs> found(ImportOptions options) {
        return hasExtension && SourceJobs.areCopied(options)
                ? Optional.of(new SourceJobs(database, named, fromPlatform))
                : Optional.empty();
    }
}
