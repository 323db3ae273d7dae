package io.spg99.client.each;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.history.DiffCommand;
import io.spg99.client.each.DiffGroups.Group;
import io.spg99.client.each.EachResult.Status;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Progress;
import io.spg99.client.io.StatusLine;
import io.spg99.settings.Plural;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** {@code spg99 each --diff}. The server compares each schema with the template's, and equal results form a group. */
final class EachDiff {

    static final String OPTION = "--diff";

    private final Call call;
    private final Progress progress;
    private final EachAccess access;
    private final EachFilter filter;
    private final DiffGroups groups = new DiffGroups();
    private final Selected template;

    private EachDiff(Call call, DatabaseName template) {
        this.call = call;
        this.progress = StatusLine.progress(call.caller());
        this.access = new EachAccess(call, progress);
        this.filter = new EachFilter(call);
        this.template = Selected.of(call.api().get(template.path()));
    }

    static void run(Call call) throws IOException {
        EachDiff diff = new EachDiff(call, templateName(call));
        List<Selected> databases = diff.select();
        if (call.has("--dry-run")) {
            EachReport.printPlan(call, databases);
        } else {
            diff.report(databases.isEmpty() ? List.of() : diff.compareAll(databases));
        }
    }

    /** A pattern that names one tenant also names that of the template. */
    private static DatabaseName templateName(Call call) {
        String text = call.required(OPTION).strip();
        return DatabaseName.parse(call.optionalArgument(0)
                .filter(pattern -> !text.contains("/") && pattern.matches("[^*?/]+/.*"))
                .map(pattern -> pattern.substring(0, pattern.indexOf('/') + 1) + text)
                .orElse(text));
    }

    private List<Selected> select() throws IOException {
        filter.takeUnchangedOnesIfChanged(template);
        List<Selected> selected = new EachSelection(call, filter).select();
        List<String> foreign = selected.stream()
                .map(Selected::name)
                .filter(name -> !name.tenant().equals(template.name().tenant()))
                .map(DatabaseName::toString)
                .toList();
        if (!foreign.isEmpty()) {
            throw Failure.wrongCall(
                    "nothing was compared, because %s can only be compared within its tenant, and not with %s"
                            .formatted(template.name(), Cells.some(foreign)));
        }
        List<Selected> others =
                selected.stream().filter(one -> !one.id().equals(template.id())).toList();
        if (others.isEmpty() && !selected.isEmpty() && filter.since().isEmpty()) {
            throw Failure.failed("nothing was compared, because the selection has only the template");
        }
        return others;
    }

    /** Returns a result for each of the databases, in their order. */
    private List<EachResult> compareAll(List<Selected> databases) {
        Map<String, EachResult> results = new HashMap<>();
        EachResult ofTemplate = access.ifExists(
                template,
                (name, fields) -> access.waking(name, fields, () -> {
                    // A server without pg_dump, or a template that cannot be read, must not wake every customer.
                    diff(name);
                    EachStage stage = new EachStage(call, progress, "Comparing", databases.size(), Integer.MAX_VALUE);
                    try (stage) {
                        stage.run(databases, EachOptions.parallel(call), others -> true, this::compare);
                    }
                    stage.results().forEach(one -> results.put(one.database().id(), one));
                    return EachResult.of(template, Status.SUCCEEDED);
                }));
        if (ofTemplate.status() != Status.SUCCEEDED) {
            throw Failure.failed(
                    "nothing was compared, because %s is being imported or deleted".formatted(template.name()));
        }
        return databases.stream()
                .map(database -> results.getOrDefault(database.id(), EachResult.of(database, Status.NOT_RUN)))
                .toList();
    }

    private EachResult compare(Selected database) {
        return access.ifExists(
                database,
                (name, fields) -> access.waking(name, fields, () -> {
                    groups.add(name, diff(name));
                    return EachResult.of(database, Status.SUCCEEDED);
                }));
    }

    private Json diff(DatabaseName name) {
        // This wake lets customers go first, unlike that of a diff. It also takes none of the server's places for
        // diffs.
        access.now(name);
        return access.whenThereIsRoom("GET", Api.query(name.path() + "/diff", "against", template.id()), "");
    }

    /** @throws Failure unless every database that still exists was compared, and has the template's schema */
    private void report(List<EachResult> results) {
        List<Group> sorted = groups.sorted();
        List<EachResult> missing =
                results.stream().filter(result -> !result.isDone()).toList();
        if (call.output().isTable()) {
            sorted.forEach(this::print);
            call.caller().out().flush();
        } else {
            Json all = Json.object()
                    .with("template", template.name())
                    .with(
                            "groups",
                            Json.list(sorted.stream().map(EachDiff::json).toList()))
                    .with(
                            "not_compared",
                            Json.list(missing.stream().map(EachResult::json).toList()));
            filter.next().filter(any -> missing.isEmpty()).ifPresent(next -> all.with(EachFilter.NEXT, next));
            call.printOne(all);
        }
        EachReport.failures(call, missing).forEach(call::say);
        long different =
                count(sorted.stream().filter(group -> !group.identical()).toList());
        String total = Plural.of(count(sorted) + missing.size(), "database");
        if (!missing.isEmpty()) {
            throw EachResult.failure(
                    missing,
                    "%d of %s could not be compared with %s".formatted(missing.size(), total, template.name())
                            + (different == 0
                                    ? ""
                                    : ", and %d differ%s from it".formatted(different, different == 1 ? "s" : "")));
        }
        filter.sayNextTime(false);
        if (different > 0) {
            throw Failure.different("%d of %s differ%s from %s"
                    .formatted(different, total, different == 1 ? "s" : "", template.name()));
        }
    }

    private static long count(List<Group> some) {
        return some.stream().mapToLong(group -> group.databases().size()).sum();
    }

    private void print(Group group) {
        String count = Plural.of(group.databases().size(), "database");
        boolean isOne = group.databases().size() == 1;
        if (group.identical()) {
            call.output().raw("%s %s the schema of %s.\n".formatted(count, isOne ? "has" : "have", template.name()));
            return;
        }
        String names = group.databases().stream().map(DatabaseName::toString).collect(Collectors.joining(", "));
        call.output().raw("\n%s %s: %s\n".formatted(count, isOne ? "differs" : "differ in the same way", names));
        group.difference().ifPresent(difference -> DiffCommand.printText(call, difference.diff()));
        if (group.difference().isEmpty()) {
            String command = EachReport.command(
                    call,
                    "db diff %s --against " + template.name().database().replace("$", "\\$"),
                    group.databases().getFirst());
            call.output().raw("The diffs are too long to show them all. '%s' shows this one.\n".formatted(command));
        }
        if (group.truncated()) {
            call.output().raw("The diff is too long, so only its beginning counts for this group.\n");
        }
    }

    private static Json json(Group group) {
        return Json.object()
                .with("identical", group.identical())
                .with(
                        "databases",
                        Json.list(group.databases().stream().map(Json::of).toList()))
                .with(
                        "changes",
                        group.difference().map(DiffGroups.Difference::changes).orElse(Json.NULL))
                .with(
                        "diff",
                        group.difference().map(kept -> Json.of(kept.diff())).orElse(Json.NULL))
                .with("truncated", group.truncated());
    }
}
