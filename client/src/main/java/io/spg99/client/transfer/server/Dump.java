package io.spg99.client.transfer.server;

import io.spg99.base.text.Quoting;
import io.spg99.client.io.Progress;
import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.ProgressGauge;
import io.spg99.client.transfer.Table;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs pg_dump on a source, into an archive in the directory format. */
final class Dump {

    private static final Pattern STARTED = Pattern.compile("pg_dump: dumping contents of table \"(.*)\"");

    private final ClientPrograms programs;
    private final Endpoint source;
    private final ImportOptions options;
    private final List<Table> tables;
    private final Set<String> started = ConcurrentHashMap.newKeySet();

    Dump(ClientPrograms programs, Endpoint source, ImportOptions options, List<Table> tables) {
        this.programs = programs;
        this.source = source;
        this.options = options;
        this.tables = tables;
    }

    /** Returns the archive, which is below {@code directory}. */
    Path run(String snapshot, Path directory, Progress progress) {
        long total = tables.stream().mapToLong(Table::bytes).sum();
        Path archive = directory.resolve("archive");
        try (ProgressGauge read = new ProgressGauge(source::connect, this::bytesRead)) {
            progress.step("Reading the source", total, read).during(() -> runFastest(snapshot, archive));
        }
        return archive;
    }

    /** The archive is only read once, and gzip's default level would take more time than the rest of the dump. */
    private void runFastest(String snapshot, Path archive) {
        if (programs.major() >= 16) {
            try {
                run(snapshot, archive, "lz4");
                return;
            } catch (TransferFailure e) {
                if (!String.valueOf(e.getMessage()).contains("does not support compression")) {
                    throw e;
                }
            }
        }
        run(snapshot, archive, "1");
    }

    private void run(String snapshot, Path archive, String compression) {
        List<String> arguments = new ArrayList<>(List.of(
                "--format=directory",
                "--file=" + archive,
                "--jobs=" + options.jobs(),
                "--snapshot=" + snapshot,
                "--compress=" + compression,
                "--encoding=UTF8",
                "--no-sync",
                "--no-subscriptions",
                "--no-publications",
                "--verbose"));
        // Quotes keep pg_dump from reading a name as a pattern.
        options.excludedSchemas().forEach(name -> arguments.add("--exclude-schema=" + Quoting.identifier(name)));
        options.excludedExtensions().forEach(name -> arguments.add("--exclude-extension=" + Quoting.identifier(name)));
        programs.run("pg_dump", Optional.of(source), arguments, line -> {
            Matcher table = STARTED.matcher(line);
            if (table.matches()) {
                started.add(table.group(1));
            }
        });
    }

    /** Before version 14, a server does not tell how far a COPY is, and a table counts as read when it begins. */
    private long bytesRead(Connection connection) throws SQLException {
        List<Table> begun = tables.stream()
                .filter(table -> started.contains(table.plainName()))
                .toList();
        Map<Long, Long> running = new HashMap<>();
        if (connection.getMetaData().getDatabaseMajorVersion() >= 14) {
            SmallQueries.list(
                            connection,
                            "SELECT relid, tuples_processed FROM pg_stat_progress_copy"
                                    + " WHERE datname = current_database() AND command = 'COPY TO'",
                            row -> Map.entry(row.getLong(1), row.getLong(2)))
                    .forEach(copy -> running.put(copy.getKey(), copy.getValue()));
        }
        double bytes = 0;
        for (Table table : begun) {
            long rows = running.getOrDefault(table.oid(), table.estimatedRows());
            bytes += table.bytes() * Math.min(1.0, (double) rows / table.estimatedRows());
        }
        return (long) bytes;
    }
}
