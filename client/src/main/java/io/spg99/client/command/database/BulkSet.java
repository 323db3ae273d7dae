package io.spg99.client.command.database;

import io.spg99.base.thread.Parallel;
import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.command.database.BulkPlan.Target;
import io.spg99.client.database.DatabasePattern;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Progress;
import io.spg99.client.io.StatusLine;
import io.spg99.client.option.LabelOptions;
import io.spg99.client.option.LabelSelector;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Plural;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@code db set} for a pattern, with one request for each database. It keeps no state, because a repetition skips
 * the databases that have the settings or no longer match.
 */
final class BulkSet {

    private static final String WHERE = "--where";
    private static final String DRY_RUN = "--dry-run";

    /** The server commits concurrent changes together. More of them would mainly delay its other work. */
    private static final int AT_ONCE = 16;

    /** After this many failures without a success between them, the cause is the key or the server. */
    private static final int MOST_FAILURES_IN_A_ROW = 2 * AT_ONCE;

    private static final int NAMED_FAILURES = 10;
    private static final int NAMED_CHANGES = 5;

    private final Call call;
    private final LabelSelector where;
    private final List<Json> requests;
    private final Progress progress;

    // The threads count under this object's lock.
    private int changed;
    private int skipped;
    private int failed;
    private int failedInARow;
    private @Nullable Failure firstFailure;

    private BulkSet(Call call, LabelSelector where, Json settings) {
        this.call = call;
        this.where = where;
        this.requests = requests(settings);
        this.progress = StatusLine.progress(call.caller());
    }

    static Command addTo(Command command) {
        return DatabasePattern.addOptions(command.option(
                        WHERE + " " + Command.Option.PAIR,
                        "Change only the databases with this label. TENANT/DB can have * and ?."))
                .option(DRY_RUN, "Only print what would change in each database.");
    }

    static boolean isWanted(Call call) {
        return DatabasePattern.hasWildcard(call.argument(0)) || call.has(WHERE) || call.has(DRY_RUN);
    }

    static void run(Call call, Json settings) throws IOException {
        if (Watch.wanted(call)) {
            throw Failure.wrongCall("--wait and --watch work with neither a pattern, --where nor --dry-run");
        }
        LabelSelector where = LabelSelector.of(call, WHERE);
        BulkPlan plan = BulkPlan.of(call, where, settings);
        List<Target> targets = plan.targets();
        if (targets.isEmpty() && plan.unchanged() == 0) {
            throw nothingMatches(call, where, settings);
        }
        if (call.has(DRY_RUN)) {
            targets.forEach(target -> call.output().next(target.name() + ": " + target.differences(), row(target)));
            call.say("Nothing was changed on %s: this is a dry run. It would change %d of %s."
                    .formatted(
                            call.serverUrl(),
                            targets.size(),
                            Plural.of(targets.size() + plan.unchanged(), "matching database")));
            return;
        }
        if (!targets.isEmpty()) {
            call.confirm(question(call, targets));
        }
        new BulkSet(call, where, settings).changeAll(plan);
    }

    private static Failure nothingMatches(Call call, LabelSelector where, Json settings) {
        Failure failure = Failure.failed("no database on %s matches '%s'%s, so nothing was changed"
                .formatted(call.serverUrl(), call.argument(0), where.isEmpty() ? "" : " and " + where));
        Json labels = settings.get(LabelOptions.FIELD);
        boolean changesSelection = !labels.isNull()
                && where.wanted().pairs().keySet().stream().anyMatch(name -> !labels.isObject() || labels.has(name));
        return changesSelection ? failure.with("an earlier run may have changed them all") : failure;
    }

    private static Json row(Target target) {
        return Json.object()
                .with("tenant", target.name().tenant())
                .with("name", target.name().database())
                .with("id", target.id())
                .with("changes", target.differences());
    }

    /** The changes that delete something come first, so that the limit of the text does not hide them. */
    private static String question(Call call, List<Target> targets) {
        Map<String, Long> counts = targets.stream()
                .collect(Collectors.groupingBy(Target::differences, TreeMap::new, Collectors.counting()));
        String changes = counts.entrySet().stream()
                .sorted(Map.Entry.comparingByKey(
                        (one, other) -> Boolean.compare(other.contains("("), one.contains("("))))
                .limit(NAMED_CHANGES)
                .map(group -> "In %d: %s.".formatted(group.getValue(), group.getKey()))
                .collect(Collectors.joining(" "));
        return "Change %s on %s (%s)? %s%s"
                .formatted(
                        Plural.of(targets.size(), "database"),
                        call.serverUrl(),
                        Cells.some(targets.stream()
                                .map(target -> target.name().toString())
                                .toList()),
                        changes,
                        counts.size() > NAMED_CHANGES ? " --dry-run lists the other changes." : "");
    }

    /**
     * The server stores the allowed addresses after the other settings. If it failed in between, a database with its new
     * labels could miss the repetition. So the labels then get a request of their own.
     */
    private static List<Json> requests(Json settings) {
        if (!settings.has(LabelOptions.FIELD) || !settings.has(DatabaseSetting.ALLOWED_ADDRESSES.field())) {
            return List.of(settings);
        }
        Json others = Json.object();
        settings.fields().forEach(others::with);
        others.remove(List.of(LabelOptions.FIELD));
        return List.of(others, Json.object().with(LabelOptions.FIELD, settings.get(LabelOptions.FIELD)));
    }

    private void changeAll(BulkPlan plan) throws IOException {
        List<Target> targets = plan.targets();
        if (!targets.isEmpty()) {
            progress.step("Changing " + Plural.of(targets.size(), "database"), _ -> ended() + " done")
                    .during(() -> Parallel.map(targets, AT_ONCE, this::change));
            StatusLine.clear(call.caller());
        }
        report(plan);
    }

    private Target change(Target target) {
        if (!hasGivenUp()) {
            try {
                onAnswer(send(target));
            } catch (Failure e) {
                onFailure(e.about(target.name().toString()));
            }
        }
        return target;
    }

    /** Returns false if the database is gone or has other labels by now, which the server checks with the change. */
    private boolean send(Target target) {
        String path = where.addTo(target.path());
        for (Json body : requests) {
            Api.Answer answer = call.api().send("PATCH", path, body.line());
            if (answer.isError("NotFound") || answer.status() == HttpURLConnection.HTTP_PRECON_FAILED) {
                return false;
            }
            if (!answer.good()) {
                throw call.api().failure(path, answer);
            }
        }
        return true;
    }

    private synchronized void onAnswer(boolean applied) {
        failedInARow = hasGivenUp() ? failedInARow : 0;
        if (applied) {
            changed++;
        } else {
            skipped++;
        }
    }

    private synchronized void onFailure(Failure failure) {
        failedInARow++;
        if (++failed == 1) {
            firstFailure = failure;
        } else if (failed <= NAMED_FAILURES) {
            progress.say(String.valueOf(failure.getMessage()));
        }
    }

    private synchronized boolean hasGivenUp() {
        return failedInARow >= MOST_FAILURES_IN_A_ROW;
    }

    private synchronized int ended() {
        return changed + skipped + failed;
    }

    private synchronized void report(BulkPlan plan) {
        int untried = plan.targets().size() - ended();
        call.printOne(Json.object()
                .with("changed", changed)
                .with("unchanged", plan.unchanged())
                .with("skipped", skipped)
                .with("failed", failed + untried));
        if (skipped > 0) {
            call.say("The skipped databases were deleted or got other labels while the command ran.");
        }
        if (firstFailure != null) {
            // The same key would be refused again.
            String advice = firstFailure.exitCode() == Failure.NOT_ALLOWED ? "" : "; run the command again for these";
            throw firstFailure.with("%d failed%s%s"
                    .formatted(failed, untried > 0 ? ", so %d were not tried".formatted(untried) : "", advice));
        }
    }
}
