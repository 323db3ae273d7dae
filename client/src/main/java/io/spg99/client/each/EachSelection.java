package io.spg99.client.each;

import static io.spg99.client.database.DatabasePattern.glob;
import static io.spg99.client.database.DatabasePattern.hasWildcard;
import static io.spg99.client.database.DatabasePattern.isTemporary;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.database.DatabasePattern;
import io.spg99.client.database.DatabasePattern.Skip;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.TextInput;
import io.spg99.client.option.PostgresOptions;
import io.spg99.settings.Plural;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Finds the databases of {@code spg99 each}, by its pattern or in the file of {@code --from}, and by its filter. */
final class EachSelection {

    /**
     * A selected database. It has only these fields, because there can be many.
     *
     * @param parentId empty unless it is a branch
     * @param version the major version of PostgreSQL
     */
    record Selected(
            String id,
            DatabaseName name,
            String parentId,
            String timelineId,
            int generation,
            boolean restoring,
            String version,
            Optional<Instant> createdAt,
            Optional<Instant> branchedAt) {

        static Selected of(Json database) {
            return new Selected(
                    database.text("id"),
                    new DatabaseName(database.text("tenant"), database.text("name")),
                    database.text("parent_id"),
                    database.text("timeline_id"),
                    (int) database.number("generation"),
                    database.isTrue("restoring"),
                    database.text(PostgresOptions.VERSION),
                    time(database.get("created_at")),
                    time(database.get("branched_at")));
        }

        /** Returns a path that still leads to it after a rename. */
        String path() {
            return name.listPath() + Api.path(id);
        }

        static Optional<Instant> time(Json field) {
            return field.isNull() ? Optional.empty() : Optional.of(Instant.parse(field.text()));
        }
    }

    private final Call call;

    private final EachFilter filter;
    private final EachListing listing;

    /** What the pattern has matched and left out, with the reasons. */
    private final Map<Selected, Skip> skipped = new LinkedHashMap<>();

    EachSelection(Call call, EachFilter filter) {
        this.call = call;
        this.filter = filter;
        this.listing = new EachListing(call, filter);
    }

    /**
     * Returns the databases in the order of their runs, and says which ones a pattern skips.
     *
     * @throws Failure if there is none for another reason than {@code --changed-since}, or if the options do not say what to do with one
     */
    List<Selected> select() throws IOException {
        if (call.has("--from")) {
            return fromFile(call.required("--from"));
        }
        List<Selected> found = match(database -> true);
        SortedMap<Skip, List<String>> names = new TreeMap<>();
        skipped.forEach((database, reason) -> names.computeIfAbsent(reason, any -> new ArrayList<>())
                .add(database.name().toString()));
        DatabasePattern.reportSkipped(call, names, "nothing was run");
        if (found.isEmpty()) {
            // A mistyped pattern or label must not look like a quiet night.
            explainNone("'%s'".formatted(pattern()), () -> listing.hasAny(pattern(), matcher(pattern())));
        }
        return found;
    }

    /** @throws Failure unless the selection is empty only because nothing has changed */
    private void explainNone(String selector, BooleanSupplier hasUnchanged) {
        String what = selector + (filter.labels().isEmpty() ? "" : " and " + filter.labels());
        if (filter.since().isEmpty() || !hasUnchanged.getAsBoolean()) {
            throw Failure.failed("no database on %s matches %s".formatted(call.serverUrl(), what));
        }
        call.say("No database that matches %s has changed since %s."
                .formatted(what, filter.since().get()));
    }

    /**
     * Returns what the pattern matches now. A file names no further databases. A change since the first listing is left
     * to the next command, because customers would otherwise keep this one running.
     */
    List<Selected> selectAgain() {
        Instant began = filter.next().orElse(Instant.MIN);
        return call.has("--from")
                ? List.of()
                : match(database -> database.createdAt().filter(began::isAfter).isEmpty());
    }

    /** Returns what the last listing has left out. */
    Map<Selected, Skip> skipped() {
        return Collections.unmodifiableMap(skipped);
    }

    EachListing listing() {
        return listing;
    }

    /** A template has no branch before its first customer signs up. */
    boolean isTemplate(Selected database) {
        return database.name().database().toLowerCase(Locale.ROOT).contains("template")
                || listing.hasBranches(database);
    }

    /** A template that keeps its old schema gives it to every new customer. */
    void remindOfTemplates(List<Selected> selected) {
        Set<String> ids = selected.stream().map(Selected::id).collect(Collectors.toSet());
        List<String> missing = selected.stream()
                .filter(branch -> !ids.contains(branch.parentId()))
                .flatMap(branch -> listing.parentOf(branch).stream())
                .map(parent -> parent.name().toString())
                .distinct()
                .toList();
        if (!missing.isEmpty()) {
            call.say("The selection has branches of %s, but not that parent, so new branches will lack any change."
                    .formatted(Cells.some(missing)));
        }
    }

    /** Parents come last, so a template is no canary, and its new copies get the change from the next listing. */
    private List<Selected> match(Predicate<Selected> wanted) {
        skipped.clear();
        DatabaseName pattern = pattern();
        // The list of one tenant has only its databases, whether the pattern has its name or its ID.
        boolean hasOneTenant = !hasWildcard(pattern.tenant());
        Predicate<Json> matches = matcher(hasOneTenant ? new DatabaseName("*", pattern.database()) : pattern);
        List<Selected> found = new ArrayList<>();
        Consumer<Json> take = database -> {
            Selected selected = Selected.of(database);
            if (matches.test(database) && wanted.test(selected)) {
                DatabasePattern.whySkipped(call, database)
                        .filter(any -> hasWildcard(pattern.database()))
                        .ifPresentOrElse(reason -> skipped.put(selected, reason), () -> found.add(selected));
            }
        };
        if (hasOneTenant) {
            listing.ofTenant(pattern.tenant(), take);
        } else {
            listing.ofTenants(glob(pattern.tenant()), take);
        }
        Set<String> last = found.stream().map(Selected::parentId).collect(Collectors.toSet());
        found.sort(Comparator.comparing((Selected one) -> last.contains(one.id()))
                .thenComparing(one -> one.name().toString()));
        return found;
    }

    private static Predicate<Json> matcher(DatabaseName pattern) {
        Predicate<String> tenants = glob(pattern.tenant());
        Predicate<String> names = glob(pattern.database());
        return database -> tenants.test(database.text("tenant"))
                && names.test(database.text("name"))
                && !(hasWildcard(pattern.database()) && isTemporary(database));
    }

    /** A label alone selects among the databases of all tenants. */
    private DatabaseName pattern() {
        return DatabasePattern.parse(call.optionalArgument(0).orElse("*/*"));
    }

    /** Keeps the order of the file, so its first lines are the canaries. */
    private List<Selected> fromFile(String file) throws IOException {
        byte[] bytes = TextInput.bytes(call.caller(), "--from", file);
        String source = file.equals("-") ? "standard input" : file;
        Map<DatabaseName, Integer> lines;
        try {
            lines = names(TextInput.decode(bytes));
        } catch (Failure e) {
            throw e.about(source);
        }
        Set<String> wanted = lines.keySet().stream().map(DatabaseName::tenant).collect(Collectors.toSet());
        Map<DatabaseName, Selected> found = new HashMap<>();
        listing.ofTenants(
                wanted::contains, database -> found.put(Selected.of(database).name(), Selected.of(database)));
        Map<DatabaseName, Boolean> others = listing.findUnlisted(
                lines.keySet().stream().filter(name -> !found.containsKey(name)).collect(Collectors.toSet()));
        List<String> unknown = lines.entrySet().stream()
                .filter(line -> !found.containsKey(line.getKey()) && !others.containsKey(line.getKey()))
                .map(line -> "%s (line %d)".formatted(line.getKey(), line.getValue()))
                .toList();
        if (!unknown.isEmpty()) {
            throw Failure.failed("%s names %s that %s does not have: %s; nothing was run"
                    .formatted(source, Plural.of(unknown.size(), "database"), call.serverUrl(), Cells.some(unknown)));
        }
        List<Selected> selected = lines.keySet().stream()
                .filter(found::containsKey)
                .map(found::get)
                .toList();
        if (selected.isEmpty()) {
            explainNone(source, () -> others.containsValue(true));
        }
        return selected;
    }

    /** Returns each name with the first line that has it. */
    private static Map<DatabaseName, Integer> names(String text) {
        Map<DatabaseName, Integer> lines = new LinkedHashMap<>();
        int number = 0;
        for (String line : text.split("\n", -1)) {
            number++;
            // A web page gives no-break spaces, and a spreadsheet adds a separator for each empty column.
            String name = TextInput.unquoted(line.replace('\u00A0', ' ').replaceFirst("[,;\\s]+$", ""))
                    .strip();
            if (name.isEmpty() || name.startsWith("#")) {
                continue;
            }
            if (!name.matches("[\\w$-]+/[\\w$-]+")) {
                throw Failure.failed("line %d: '%.80s' is not TENANT/DATABASE".formatted(number, name));
            }
            lines.putIfAbsent(DatabaseName.parse(name), number);
        }
        if (lines.isEmpty()) {
            throw Failure.failed("it names no database");
        }
        return lines;
    }
}
