package io.spg99.client.option;

import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.Optional;

/** The options that choose the PostgreSQL of a new database. Only the server knows which versions exist. */
public final class PostgresOptions {

    public static final String VERSION = "postgres_version";
    public static final String MAX_PAUSE = "--max-pause";
    public static final String RULE = "a major version, such as 18";

    private PostgresOptions() {}

    public static Command addTo(Command command, String byDefault) {
        return command.option("--postgres VERSION", "Its major version of PostgreSQL (default: " + byDefault + ").")
                .option("--postgres-build NAME", "Its build, from 'spg99 postgres list'.");
    }

    /** @param option the one that has the version */
    public static Json addTo(Json body, Call call, String option) {
        call.value(option)
                .ifPresent(text -> body.with(
                        VERSION,
                        parse(text)
                                .orElseThrow(
                                        () -> Failure.wrongCall("%s %s: must be %s".formatted(option, text, RULE)))));
        call.value("--postgres-build").ifPresent(build -> body.with("postgres_build", build));
        return body;
    }

    public static Json withMaxPause(Json body, Call call) {
        call.value(MAX_PAUSE).ifPresent(limit -> body.with("max_pause", limit));
        return body;
    }

    /** Returns empty if the object names no version. */
    public static Optional<Integer> versionIn(Json object) {
        return object.isNull(VERSION) ? Optional.empty() : Optional.of((int) object.number(VERSION));
    }

    public static Optional<Json> parse(String text) {
        return Optional.of(text.strip())
                .filter(digits -> digits.matches("[1-9]\\d{0,2}"))
                .map(Json::parse);
    }

    /** @throws Failure if the settings name another version than the database has */
    public static void requireSame(Json database, Json settings) {
        if (!settings.has(VERSION) || settings.text(VERSION).equals(database.text(VERSION))) {
            return;
        }
        String name = database.text("tenant") + "/" + database.text("name");
        String advice = settings.number(VERSION) > database.number(VERSION)
                ? "run 'spg99 db upgrade %s --to %s' first".formatted(name, settings.text(VERSION))
                : "name that version, because 'spg99 db upgrade' cannot lower it";
        throw Failure.failed("the database runs on PostgreSQL %s: %s".formatted(database.text(VERSION), advice));
    }

    /** @throws Failure if a new database with these settings would need a version that is not installed */
    public static void requireInstalled(Json offered, Json settings) {
        Json wanted = (settings.has(VERSION) ? settings : offered).get(VERSION);
        if (!wanted.isNull() && !offered.items("postgres_versions").contains(wanted)) {
            throw Failure.failed(
                    "the platform does not offer PostgreSQL %1$s: its operator can add a supported version with 'spg99 postgres add --version %1$s'"
                            .formatted(wanted.text()));
        }
    }
}
