package io.spg99.client.each;

import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.database.DatabasePattern;
import io.spg99.client.io.Failure;
import io.spg99.client.option.LabelSelector;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/**
 * {@code spg99 each}: its options, and which of them go together. {@link EachRollout}, {@link EachQuery} and
 * {@link EachDiff} do the work.
 */
public final class EachCommand {

    /** The API runs 50 SQL requests of one user at a time. */
    private static final int MAX_PARALLEL = 50;

    private static final List<String> ONLY_FOR_CHANGES = List.of(
            "--rehearse",
            "--rehearse-only",
            "--keep-failed",
            "--canary",
            "--check",
            "--max-failures",
            "--state",
            "--retry",
            "--allow-unconnected",
            "--env");

    private EachCommand() {}

    public static Command command() {
        Command selecting = Command.of(
                        "each",
                        "[PATTERN] " + Command.PROGRAM,
                        "Run a program, a query, a schema diff or an upgrade on many databases.",
                        EachCommand::run)
                .option("--from FILE", "Take the databases from a file with one TENANT/DB on each line (-: stdin).")
                .option(LabelSelector.FORM, "Take only the databases with this label. If repeated, all must match.")
                .option(
                        EachFilter.CHANGED_SINCE + " TIME",
                        "Take only the databases that may have changed since then.");
        Command command = DatabasePattern.addOptions(selecting)
                .option("--sql QUERY", "Run this read-only query, and print the rows of all databases.")
                .option(
                        EachDiff.OPTION + " TEMPLATE",
                        "Group the databases by how their schemas differ; exit code 3 if any does.")
                .option("--upgrade-to VERSION", "Upgrade the databases to this major version of PostgreSQL.")
                .option("--rehearse", "First run on a branch of each database, and change none if one fails.")
                .option("--rehearse-only", "End after the rehearsal.")
                .option(
                        "--keep-failed",
                        "Keep the branches of the first " + EachBranches.MOST_KEPT + " failed rehearsals for a day.")
                .option("--canary N", "Begin with this many databases, one at a time.")
                .option("--check COMMAND", "A shell command that must succeed after each canary.")
                .option(
                        "--parallel N",
                        "How many databases run at a time (default: " + EachOptions.DEFAULT_PARALLEL + ").")
                .option("--max-failures N", "Start no more runs after this many failures (default: 1).")
                .option("--run-timeout DURATION", "End each run of a program or a query after this long.")
                .option("--allow-unconnected", "Accept a program that does not connect to its database.")
                .option("--state FILE", "Record each run here, so that the same command can continue.")
                .option("--retry", "Also repeat the runs whose outcome is unknown, or whose check has failed.")
                .option("--env LIST", "Further variables that get the value of DATABASE_URL, with commas.")
                .option("--postgres-build NAME", "The build for --upgrade-to (default: the one added last).")
                .option("--max-pause DURATION", "Give an upgrade up if its database is closed for longer.")
                .option("--drop-slots", "Also upgrade databases with replication slots, which are lost.")
                .option("--dry-run", "List the databases, and run nothing.")
                .option("-y, --yes", "Do not ask for confirmation.");
        return Watch.withLongTimeout(command, "The longest wait for one branch or upgrade")
                .option("-o, --output table|json|yaml|csv", "The output format (default: table); csv needs --sql.")
                .option("--spreadsheet", "In CSV, put an apostrophe before a text that looks like a formula.")
                .examples(
                        "'shop/customer_*' --rehearse --canary 5 --state v42.jsonl -- ./manage.py migrate",
                        "'shop/*' --sql 'SELECT count(*) FROM invoice' -o csv",
                        "'shop/*' --label plan=pro --changed-since 24h --diff template",
                        "--from customers.txt --rehearse --upgrade-to 18");
    }

    private static void run(Call call) throws IOException {
        checkOptions(call);
        if (call.has("--sql")) {
            EachQuery.run(call);
        } else if (call.has(EachDiff.OPTION)) {
            EachDiff.run(call);
        } else {
            EachRollout.run(call);
        }
    }

    private static void checkOptions(Call call) {
        boolean hasPattern = call.optionalArgument(0).isPresent();
        if (call.has("--from")
                ? hasPattern
                : !hasPattern && LabelSelector.of(call).isEmpty()) {
            throw Failure.wrongCall("give either a pattern in quotes, such as 'shop/customer_*', or --from FILE");
        }
        long tasks = Stream.of(
                        !call.program().isEmpty(),
                        call.has("--sql"),
                        call.has(EachDiff.OPTION),
                        call.has("--upgrade-to"))
                .filter(given -> given)
                .count();
        if (tasks != 1) {
            throw Failure.wrongCall(
                    "give one of these: a program after --, --sql QUERY, --diff TEMPLATE, or --upgrade-to VERSION");
        }
        for (String option : ONLY_FOR_CHANGES) {
            for (String reader : List.of("--sql", EachDiff.OPTION)) {
                if (call.has(option) && call.has(reader)) {
                    throw Failure.wrongCall("%s does not apply to %s, which only reads".formatted(option, reader));
                }
            }
        }
        requireIf(call, "--keep-failed", EachOptions.rehearses(call), "--rehearse");
        requireIf(call, "--check", EachOptions.number(call, "--canary", 0, 0) > 0, "--canary");
        requireIf(call, "--retry", call.has("--state"), "--state");
        DatabasePattern.checkOptions(call, !call.has("--from"));
        requireIf(call, "--allow-unconnected", !call.program().isEmpty(), "a program");
        if (EachOptions.runTimeout(call).isPresent() && call.has("--upgrade-to") && !call.has("--check")) {
            throw Failure.wrongCall("--run-timeout does not limit an upgrade: use --max-pause or --timeout");
        }
        if (call.has("--run-timeout") && call.has(EachDiff.OPTION)) {
            throw Failure.wrongCall("--run-timeout does not limit a schema diff, which has the server's time limit");
        }
        requireIf(call, "--postgres-build", call.has("--upgrade-to"), "--upgrade-to");
        requireIf(call, "--max-pause", call.has("--upgrade-to"), "--upgrade-to");
        requireIf(call, "--drop-slots", call.has("--upgrade-to"), "--upgrade-to");
        requireIf(call, "--spreadsheet", call.output().format().equals("csv"), "-o csv");
        if (call.output().format().equals("csv") && (!call.has("--sql") || call.has("--dry-run"))) {
            throw Failure.wrongCall("-o csv is only for the rows of --sql");
        }
        for (String option : List.of(
                "--sql", EachDiff.OPTION, "--check", "--state", LabelSelector.OPTION, EachFilter.CHANGED_SINCE)) {
            if (call.value(option).filter(String::isBlank).isPresent()) {
                throw Failure.wrongCall(option + " is empty");
            }
        }
        if (EachOptions.parallel(call) > MAX_PARALLEL) {
            throw Failure.wrongCall("--parallel must be at most " + MAX_PARALLEL);
        }
    }

    private static void requireIf(Call call, String option, boolean fits, String other) {
        if (call.has(option) && !fits) {
            throw Failure.wrongCall(option + " needs " + other);
        }
    }
}
