package io.spg99.compute.job;

import io.spg99.storage.file.ClassPathText;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The files of our own extension pg_cron. They replace those of the real one, which would need its background worker. */
public final class CronExtension {

    public static final String NAME = "pg_cron";

    private CronExtension() {}

    /** Returns the text of each file by its name. */
    public static Map<String, String> files() {
        String script = Stream.of("begin.sql", "schedules.sql", "jobs.sql", "scheduler.sql")
                .map(CronExtension::read)
                .collect(Collectors.joining("\n"));
        return Map.of(NAME + ".control", read(NAME + ".control"), NAME + "--1.6.sql", script);
    }

    /** Returns the statements that bring the extension of an earlier release up to date. */
    static String update() {
        return read("scheduler.sql");
    }

    private static String read(String name) {
        return ClassPathText.read(CronExtension.class, name);
    }
}
