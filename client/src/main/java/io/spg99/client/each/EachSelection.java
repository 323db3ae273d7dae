package io.spg99.client.each;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.history.TemporaryBranch;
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
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Finds the databases of {@code spg99 each}, by its pattern or in the file of {@code --from}. */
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

    /** Databases that a pattern leaves out. */
    enum Skip {
        MAINTENANCE("the maintenance databases", "", ""),
        EXPIRING(
                "the databases that expire",
                "--skip-expiring",
                "add --include-expiring if they are customers, or --skip-expiring if they are only copies"),
        IMPORTS("the unfinished imports", "--skip-imports", "finish or delete them, or add --skip-imports");

        final String words;
        private final String option;
        private final String advice;

        Skip(String words, String option, String advice) {
            this.words = words;
            this.option = option;
            this.advice = advice;
        }

        /** Such a database may be a customer's, so no command succeeds without it unless the user has said so. */
        boolean isUndecided(Call call) {
            return !option.isEmpty() && !call.has(option);
        }

        String refusal() {
            return "the pattern also matches %s: %s".formatted(words, advice);
        }
    }

    private final Call call;

    /** The databases that the listings have seen, by ID. */
    private final Map<String, Selected> listed = new HashMap<>();

    /** The deleted databases by tenant and ID, of the tenants for which they were needed. */
    private final Map<String, Map<String, Selected>> deleted = new HashMap<>();

    /** The IDs of the listed databases that have branches. */
    private final Set<String> parents = ConcurrentHashMap.newKeySet();

    /** What the pattern has matched and left out, with the reasons. */
    private final Map<Selected, Skip> skipped = new LinkedHashMap<>();

    EachSelection(Call call) {
        this.call = call;
    }

    /**
     * Returns the databases in the order of their runs, and says which ones a pattern skips.
     *
     * @throws Failure if there is none, or if the options do not say what to do with one
     */
    List<Selected> select() throws IOException {
        if (call.has("--from")) {
            return fromFile(call.required("--from"));
        }
        List<Selected> found = match();
        Map<Skip, List<String>> names = new TreeMap<>();
        skipped.forEach((database, reason) -> names.computeIfAbsent(reason, any -> new ArrayList<>())
                .add(database.name().toString()));
        List<String> refusals = names.entrySet().stream()
                .filter(group -> group.getKey().isUndecided(call))
                .map(group -> "%s (%s): %s"
                        .formatted(group.getKey().words, Cells.some(group.getValue()), group.getKey().advice))
                .toList();
        if (!refusals.isEmpty()) {
            throw Failure.wrongCall(
                    "nothing was run, because the pattern also matches " + String.join("; and ", refusals));
        }
        names.forEach(
                (reason, some) -> call.say("The pattern skips %s: %s.".formatted(reason.words, Cells.some(some))));
        if (found.isEmpty()) {
            throw Failure.failed("no database on %s matches '%s'".formatted(call.serverUrl(), call.argument(0)));
        }
        return found;
    }

    /** Returns what the pattern matches now. A file names no further databases. */
    List<Selected> selectAgain() {
        return call.has("--from") ? List.of() : match();
    }

    /** Returns what the last listing has left out. */
    Map<Selected, Skip> skipped() {
        return Collections.unmodifiableMap(skipped);
    }

    /** Returns empty for a database that is no branch, or whose parent was deleted before the command. */
    Optional<Selected> parentOf(Selected branch) {
        return Optional.ofNullable(listed.get(branch.parentId()));
    }

    /** Returns a deleted parent as it was at its end, unless it was purged. */
    Optional<Selected> deletedParentOf(Selected branch) {
        Map<String, Selected> ofTenant = deleted.computeIfAbsent(branch.name().tenant(), tenant -> {
            Map<String, Selected> found = new HashMap<>();
            call.api()
                    .forEach(
                            Api.query(branch.name().listPath(), "deleted", "true"),
                            database -> found.put(database.text("id"), Selected.of(database)));
            return found;
        });
        return Optional.ofNullable(ofTenant.get(branch.parentId()));
    }

    /** A template has no branch before its first customer signs up. */
    boolean isTemplate(Selected database) {
        return parents.contains(database.id())
                || database.name().database().toLowerCase(Locale.ROOT).contains("template");
    }

    /** A template that keeps its old schema gives it to every new customer. */
    void remindOfTemplates(List<Selected> selected) {
        Set<String> ids = selected.stream().map(Selected::id).collect(Collectors.toSet());
        List<String> missing = selected.stream()
                .map(Selected::parentId)
                .filter(parent -> listed.containsKey(parent) && !ids.contains(parent))
                .map(parent -> Objects.requireNonNull(listed.get(parent)).name().toString())
                .distinct()
                .toList();
        if (!missing.isEmpty()) {
            call.say("The selection has branches of %s, but not that parent, so new branches will lack any change."
                    .formatted(Cells.some(missing)));
        }
    }

    /** Parents come last, so a template is no canary, and its new copies get the change from the next listing. */
    private List<Selected> match() {
        skipped.clear();
        DatabaseName pattern = pattern(call.argument(0));
        Pattern names = glob(pattern.database());
        List<Selected> found = new ArrayList<>();
        for (String tenant : tenants(pattern.tenant())) {
            list(tenant, database -> {
                Selected selected = Selected.of(database);
                boolean byWildcard = hasWildcard(pattern.database());
                if (names.matcher(selected.name().database()).matches() && !(byWildcard && isTemporary(database))) {
                    whySkipped(database)
                            .filter(any -> byWildcard)
                            .ifPresentOrElse(reason -> skipped.put(selected, reason), () -> found.add(selected));
                }
            });
        }
        Set<String> last = found.stream().map(Selected::parentId).collect(Collectors.toSet());
        found.sort(Comparator.comparing((Selected one) -> last.contains(one.id()))
                .thenComparing(one -> one.name().toString()));
        return found;
    }

    private static DatabaseName pattern(String text) {
        if (!text.matches("[\\w$*?-]+/[\\w$*?-]+")) {
            throw Failure.wrongCall(
                    "'%s' is not a pattern: write TENANT/DATABASE with * and ?, such as 'shop/customer_*'"
                            .formatted(text));
        }
        return DatabaseName.parse(text);
    }

    private static boolean hasWildcard(String pattern) {
        return pattern.contains("*") || pattern.contains("?");
    }

    private static Pattern glob(String pattern) {
        return Pattern.compile(pattern.replace("$", "\\$").replace('?', '.').replaceAll("\\*+", ".*"));
    }

    /**
     * Whether it is a {@link TemporaryBranch}, or the branch of a schema diff or a table restore. None is a customer.
     */
    private static boolean isTemporary(Json database) {
        return !database.isNull("expires_at")
                && database.text("name").matches(".*_(rehearsal|export|diff|table)_\\p{XDigit}{8}");
    }

    private Optional<Skip> whySkipped(Json database) {
        if (database.text("name").matches("postgres|template1")) {
            return Optional.of(Skip.MAINTENANCE);
        }
        // A protected database does not expire, whatever its date says.
        if (!database.isNull("expires_at") && !database.isTrue("protected") && !call.has("--include-expiring")) {
            return Optional.of(Skip.EXPIRING);
        }
        return database.isNull("import") ? Optional.empty() : Optional.of(Skip.IMPORTS);
    }

    private List<String> tenants(String pattern) {
        if (!hasWildcard(pattern)) {
            return List.of(pattern);
        }
        List<String> names = new ArrayList<>();
        call.api().forEach("/v2/tenants", tenant -> {
            if (!tenant.text("state").equals("deleting")) {
                names.add(tenant.text("name"));
            }
        });
        return names.stream().filter(glob(pattern).asMatchPredicate()).toList();
    }

    private void list(String tenant, Consumer<Json> action) {
        call.api().forEach(Api.path("v2", "tenants", tenant, "dbs"), database -> {
            if (!database.text("state").equals("deleting")) {
                listed.put(database.text("id"), Selected.of(database));
                if (!isTemporary(database)) {
                    parents.add(database.text("parent_id"));
                }
                action.accept(database);
            }
        });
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
        for (String tenant : tenants("*")) {
            if (wanted.contains(tenant)) {
                list(tenant, database -> found.put(Selected.of(database).name(), Selected.of(database)));
            }
        }
        List<String> unknown = lines.entrySet().stream()
                .filter(line -> !found.containsKey(line.getKey()))
                .map(line -> "%s (line %d)".formatted(line.getKey(), line.getValue()))
                .toList();
        if (!unknown.isEmpty()) {
            throw Failure.failed("%s names %s that %s does not have: %s; nothing was run"
                    .formatted(source, Plural.of(unknown.size(), "database"), call.serverUrl(), Cells.some(unknown)));
        }
        return lines.keySet().stream().map(found::get).toList();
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
