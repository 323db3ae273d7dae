package io.spg99.compute.job;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Why no scheduled job of a database can start. */
public enum JobObstacle {
    RIGHTS(
            "the role that owns pg_cron cannot log in, or lacks a privilege on the database or in the schema cron",
            "28000",
            "42501"),
    CONNECTIONS("the server or the role that owns pg_cron has no free connection", "53300"),
    LOCK("a transaction holds a lock on a table in the schema cron", "55P03", "40P01"),
    STORAGE("the database is above its storage limit, or its disk is full", "53100"),
    TABLES("the tables or functions of pg_cron cannot be used, and the database's log has the cause"),
    RUNS(JobTables.MOST_RUNS + " runs are going on, which is the limit"),
    QUOTA("the tenant has used up its plan, so the database may not wake");

    /** A {@link JobReport#problem} begins with this if the server has refused the poll. */
    public static final String SQLSTATE = "SQLSTATE ";

    private final String sentence;
    private final String sqlStates;

    JobObstacle(String sentence, String... sqlStates) {
        this.sentence = sentence;
        this.sqlStates = String.join(" ", sqlStates);
    }

    public static Optional<JobObstacle> of(JobReport report) {
        return report.problem()
                .map(JobObstacle::ofProblem)
                .or(() -> Optional.of(RUNS).filter(any -> report.running().size() >= JobTables.MOST_RUNS));
    }

    private static JobObstacle ofProblem(String problem) {
        return Arrays.stream(values())
                .filter(obstacle -> problem.startsWith(SQLSTATE)
                        && List.of(obstacle.sqlStates.split(" ", -1)).contains(problem.substring(SQLSTATE.length())))
                .findFirst()
                .orElse(TABLES);
    }

    /** Returns {@link #TABLES} for a word of a later release. */
    public static JobObstacle named(String word) {
        return Arrays.stream(values())
                .filter(obstacle -> obstacle.word().equals(word))
                .findFirst()
                .orElse(TABLES);
    }

    /** Returns the name in the catalog, the API and the metric. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    public String sentence() {
        return sentence;
    }
}
