package io.spg99.client.command.monitoring;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.ArrayList;
import java.util.List;

/** The command {@code jobs}, which lists a database's scheduled jobs or the runs of one. It wakes the database. */
public final class JobsCommand {

    /** The API's largest page. */
    private static final int PAGE = 500;

    private static final String DEFAULT_RUNS = "20";

    /** A table shortens users' text to this length. JSON and YAML do not. */
    private static final int SHORT = 60;

    private static final String[] JOBS = {
        "ID=id",
        "NAME=name",
        "SCHEDULE=schedule",
        "ROLE=role",
        "ACTIVE=active",
        "NEXT=next_at",
        "LAST RUN=last_run.started_at",
        "RESULT=last_run.status",
        "COMMAND=command"
    };

    private static final String[] RUNS = {
        "RUN=id", "STARTED=started_at", "ENDED=ended_at", "RESULT=status", "MESSAGE=message"
    };

    private JobsCommand() {}

    public static Command command() {
        return Command.of(
                        "jobs",
                        "TENANT/DB",
                        "List the scheduled jobs of a database, or the runs of one. This wakes it.",
                        JobsCommand::run)
                .option("--runs JOB", "Show the newest runs of the job with this name or ID, with their messages.")
                .option("--limit N", "How many runs to show (default: 20, at most 500).")
                .examples("acme/shop", "acme/shop --runs cleanup");
    }

    public static String path(DatabaseName database) {
        return database.path() + "/jobs";
    }

    public static String howToTurnOn(DatabaseName database) {
        return "'spg99 db set %s --jobs on' turns them on.".formatted(database);
    }

    private static void run(Call call) {
        if (call.has("--runs")) {
            runs(call, call.required("--runs"));
        } else if (call.has("--limit")) {
            throw Failure.wrongCall("--limit works only with --runs");
        } else {
            list(call);
        }
    }

    /** Returns the last page, with the items of all pages. */
    private static Json read(Call call) {
        List<Json> jobs = new ArrayList<>();
        Json page;
        do {
            page = call.api().get(Api.query(path(call.database()), "limit", "" + PAGE, "offset", "" + jobs.size()));
            jobs.addAll(page.items("items"));
        } while (page.items("items").size() == PAGE);
        return page.with("items", Json.list(jobs));
    }

    private static void list(Call call) {
        DatabaseName name = call.database();
        Json answer = read(call);
        List<Json> jobs = answer.items("items");
        if (call.output().isTable()) {
            jobs.forEach(job -> List.of("name", "schedule", "command").forEach(field -> shorten(job, field)));
        }
        call.printList(jobs, JOBS);
        if (!answer.isTrue("installed")) {
            call.say("%s has no jobs. 'CREATE EXTENSION pg_cron' lets it schedule some.".formatted(name));
        } else if (jobs.isEmpty()) {
            call.say("%s has no jobs.".formatted(name));
        } else {
            call.say("The schedules are in the time zone %s.".formatted(answer.text("time_zone")));
        }
        jobs.stream()
                .filter(job -> job.at("last_run.status").text().equals("failed"))
                .findFirst()
                .ifPresent(job -> call.say(
                        "'spg99 jobs %s --runs %s' shows why that job has failed.".formatted(name, job.text("id"))));
        if (!answer.isNull("obstacle")) {
            call.say("No job can start, because %s."
                    .formatted(answer.at("obstacle.message").text()));
        }
        if (!answer.isTrue("enabled")) {
            call.say("Jobs are off in %s, so none runs. %s".formatted(name, howToTurnOn(name)));
        }
    }

    private static void shorten(Json job, String field) {
        String text = Cells.plain(job.text(field)).strip().replaceAll(" +", " ");
        if (!job.isNull(field)) {
            job.with(
                    field,
                    text.codePointCount(0, text.length()) > SHORT
                            ? text.substring(0, text.offsetByCodePoints(0, SHORT)) + "…"
                            : text);
        }
    }

    private static void runs(Call call, String job) {
        String limit = call.value("--limit").orElse(DEFAULT_RUNS);
        String path = path(call.database()) + Api.path(idOf(call, job), "runs");
        Json answer = call.api().get(Api.query(path, "limit", limit));
        List<Json> runs = answer.items("items");
        call.printList(runs, RUNS);
        if (runs.isEmpty()) {
            call.say("The job has no recorded run.");
        } else if (runs.size() == (int) answer.number("limit")) {
            call.say("These are the newest runs. Older ones need a higher --limit, or the table cron.job_run_details.");
        }
    }

    /** A number is an ID, so it also finds the runs of a job that was unscheduled. */
    private static String idOf(Call call, String job) {
        if (job.matches("\\d+")) {
            return job;
        }
        List<String> ids = read(call).items("items").stream()
                .filter(found -> found.text("name").equals(job))
                .map(found -> found.text("id"))
                .toList();
        if (ids.isEmpty()) {
            throw Failure.failed(
                    "there is no job '%s': 'spg99 jobs %s' lists the jobs".formatted(job, call.database()));
        }
        if (ids.size() > 1) {
            throw Failure.failed(
                    "several roles have a job '%s': give one of the IDs %s".formatted(job, Cells.some(ids)));
        }
        return ids.getFirst();
    }
}
