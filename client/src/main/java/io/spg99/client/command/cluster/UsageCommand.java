package io.spg99.client.command.cluster;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.LabelSelector;
import io.spg99.client.option.TimeOptions;
import io.spg99.client.postgres.BackgroundWork;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * {@code spg99 usage}. A report that fits into one answer begins with the largest usage. A longer one is printed page by
 * page, and its totals are the sums of the printed rows, because usage grows meanwhile.
 */
final class UsageCommand {

    private static final String SUMMARY = "/v2/account/usage";
    private static final String PAGES = SUMMARY + "/databases";

    /** The API's largest page. */
    private static final String PAGE = "500";

    private final Call call;
    private final String tenant;
    private final String database;
    private final LabelSelector labels;

    private UsageCommand(Call call) {
        this.call = call;
        Optional<String> named = call.argumentOrTenant();
        if (named.filter(String::isBlank).isPresent()) {
            throw Failure.wrongCall("the tenant's name is empty: leave it out for the usage of all tenants");
        }
        boolean namesDatabase = named.orElse("").contains("/");
        if (namesDatabase && call.has("--database")) {
            throw Failure.wrongCall("name the database once: as the argument, or with --database");
        }
        this.tenant = namesDatabase ? "" : named.orElse("");
        this.database = (namesDatabase ? named : call.value("--database"))
                .map(name -> name.contains("/") || tenant.isEmpty() ? name : tenant + "/" + name)
                .map(name -> DatabaseName.parse(name).toString())
                .orElse("");
        this.labels = LabelSelector.of(call);
    }

    static Command command() {
        return Command.of(
                        "usage",
                        "[TENANT]",
                        "Show the usage by database, with a total for each tenant.",
                        call -> new UsageCommand(call).run())
                .option("--tenant TENANT", "Only the usage of this tenant, like the argument.")
                .option("--database TENANT/DB", "Only the usage of this database, and of deleted ones with its name.")
                .option(LabelSelector.FORM, "Only the databases with this label. Repeat it for several labels.")
                .option("--from TIME", "The start: a date, a time, or how long ago (default: the first of this month).")
                .option("--to TIME", "The end (default: now). A date means the start of that day.")
                .option("-o, --output table|json|yaml|csv", "The output format (default: table); csv has no totals.")
                .option("--spreadsheet", "In CSV, put an apostrophe before a text that looks like a formula.")
                .examples("", "acme --from 2026-11-01 --to 2026-12-01", "--label plan=pro -o csv");
    }

    private void run() {
        boolean isCsv = call.output().format().equals("csv");
        if (call.has("--spreadsheet") && !isCsv) {
            throw Failure.wrongCall("--spreadsheet needs -o csv");
        }
        String from = time("--from");
        String to = time("--to");
        UsagePrinter printer = new UsagePrinter(call.output(), call.has("--spreadsheet"));
        if (isCsv) {
            forEachPage(from, to, printer::rows);
        } else {
            printWithTotals(printer, call.api().get(path(SUMMARY, from, to)));
        }
        if (printer.printed() == 0 && !labels.isEmpty()) {
            call.say("No database with %s has usage in this period.".formatted(labels));
        }
    }

    private void printWithTotals(UsagePrinter printer, Json summary) {
        String whole = tenant.isEmpty() ? "all" : tenant;
        if (summary.number("total") <= summary.items("databases").size()) {
            printer.whole(summary, whole);
            return;
        }
        UsageTotals totals = new UsageTotals();
        forEachPage(summary.text("from"), summary.text("to"), rows -> {
            rows.forEach(totals::add);
            printer.rows(rows);
        });
        printer.end(totals.replaceIn(summary), whole);
    }

    private String time(String option) {
        return call.value(option).map(text -> TimeOptions.past(option, text)).orElse("");
    }

    private String path(String route, String from, String to) {
        return labels.addTo(
                Api.query(route, "from", from, "to", to, "tenant", tenant, "database", database, "limit", PAGE));
    }

    /** All pages get the first one's period, also if an hour or a month ends meanwhile. The rehearsals come last. */
    private void forEachPage(String from, String to, Consumer<List<Json>> action) {
        UsageTotals rehearsals = new UsageTotals();
        Json page = call.api().get(path(PAGES, from, to));
        String further = path(PAGES, page.text("from"), page.text("to"));
        while (true) {
            List<Json> rows = new ArrayList<>();
            for (Json row : page.items("items")) {
                if (row.isTrue("rehearsal")) {
                    rehearsals.add(row);
                } else {
                    rows.add(row);
                }
            }
            if (page.isNull("next")) {
                rows.addAll(rehearsals.asRehearsals());
                action.accept(rows);
                return;
            }
            // The server reads the next page while this one is printed.
            String next = Api.query(further, "after", page.text("next"));
            try (BackgroundWork<Json> reading = new BackgroundWork<>(
                    "cannot read the usage", () -> call.api().get(next))) {
                action.accept(rows);
                call.output().requireOpen();
                page = reading.join();
            }
        }
    }
}
