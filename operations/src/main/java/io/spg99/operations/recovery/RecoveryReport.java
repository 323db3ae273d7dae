package io.spg99.operations.recovery;

import io.spg99.operations.recovery.DatabaseAssessment.Verdict;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * What a recovery brings back: the catalog, and each of its databases.
 *
 * @param outlooks by the ID of the database
 */
record RecoveryReport(
        CatalogSurvey survey,
        List<DatabaseAssessment> databases,
        Map<String, RecoveryOutlook> outlooks,
        Purges purges) {

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSS").withZone(ZoneOffset.UTC);

    /** No tenant or database can have this name. */
    static final String CATALOG = "(catalog)";

    /** Another platform under the same prefix may have thousands. */
    private static final int MOST_LISTED = 100;

    Stream<DatabaseAssessment> all() {
        return Stream.concat(Stream.of(survey.catalog()), databases.stream());
    }

    long count(Verdict verdict) {
        return databases.stream().filter(it -> it.verdict() == verdict).count();
    }

    /** Returns how many databases come back, but cannot start before the operator has added something. */
    long waiting() {
        return databases.stream()
                .filter(it ->
                        it.verdict() != Verdict.LOST && !outlook(it).needs().isEmpty())
                .count();
    }

    private RecoveryOutlook outlook(DatabaseAssessment assessment) {
        String id = assessment.owner().databaseId();
        return purges.databases().contains(id)
                ? RecoveryOutlook.CLEAR
                : outlooks.getOrDefault(id, RecoveryOutlook.CLEAR);
    }

    boolean hasProblem() {
        return all().anyMatch(DatabaseAssessment::isProblem);
    }

    /** Returns a line for the catalog and for each database that would lose something. */
    List<String> problems() {
        return all().filter(DatabaseAssessment::isProblem)
                .map(it -> "%s: %s: %s"
                        .formatted(
                                it.owner().equals(CatalogSurvey.SYSTEM) ? CATALOG : it.name(),
                                it.verdict() == Verdict.LOST ? "FAILED" : "INCOMPLETE",
                                it.note()))
                .toList();
    }

    static String format(Instant time) {
        return TIME.format(time);
    }

    void print(ObjectStore bucket, Consumer<String> say) throws IOException {
        int width = databases.stream().mapToInt(it -> it.name().length()).reduce(CATALOG.length(), Math::max);
        String columns = "%-" + width + "s  %-23s  %-12s  %s";
        say.accept("");
        say.accept(columns.formatted("DATABASE", "LAST COMMIT (UTC)", "LSN", "RESULT"));
        say.accept(row(columns, CATALOG, survey.catalog()));
        databases.forEach(assessment -> say.accept(row(columns, assessment.name(), assessment)));
        say.accept("");
        printUnread(say);
        printLosses(say);
        printOtherTimelines(bucket, say);
    }

    private void printUnread(Consumer<String> say) {
        long unread = all().filter(it -> it.verdict() == Verdict.UNREAD).count();
        if (unread > 0) {
            say.accept(
                    "The databases marked UNVERIFIED (%d) did not fit into --read-limit, and may have damaged blocks."
                            .formatted(unread));
            say.accept("Raise that limit, or run 'spg99 db verify' for them while the platform runs.");
            say.accept("");
        }
    }

    private void printLosses(Consumer<String> say) {
        List<String> losses = databases.stream()
                .flatMap(database -> outlook(database).losses().stream()
                        .map(loss -> "  %s: %s".formatted(database.name(), loss.message())))
                .toList();
        if (!losses.isEmpty()) {
            say.accept("A recovery has these effects:");
            losses.forEach(say);
            say.accept("");
        }
    }

    private String row(String columns, String name, DatabaseAssessment assessment) {
        List<String> needs = outlook(assessment).needs();
        String waits = "WAITS: " + String.join("; also, ", needs);
        return columns.formatted(
                name,
                assessment
                        .reach()
                        .flatMap(DatabaseAssessment.Reach::lastCommitAt)
                        .map(RecoveryReport::format)
                        .orElse("-"),
                assessment.reach().map(reach -> reach.end().toString()).orElse("-"),
                switch (assessment.verdict()) {
                            case RECOVERABLE -> needs.isEmpty() ? "ok" : waits;
                            case UNREAD -> "UNVERIFIED: its objects exist, but its layers and older WAL were not read";
                            case UNFINISHED -> assessment.note();
                            case DAMAGED -> "DAMAGED: " + assessment.note();
                            case INCOMPLETE -> "INCOMPLETE: " + assessment.note();
                            case LOST -> "FAILED: " + assessment.note();
                        }
                        + (needs.isEmpty() || assessment.verdict() == Verdict.RECOVERABLE ? "" : "; " + waits));
    }

    private void printOtherTimelines(ObjectStore bucket, Consumer<String> say) throws IOException {
        List<TimelineId> stored = new ArrayList<>(Purges.storedIn(bucket));
        stored.removeAll(Set.copyOf(new Pins(bucket).timelines(Pins.DELETED)));
        List<TimelineId> purged =
                stored.stream().filter(purges.timelines()::containsKey).toList();
        if (!purged.isEmpty()) {
            say.accept(
                    "These timelines were purged, or have left a database's history. A recovery does not bring them");
            say.accept("back. The recovered platform deletes them when they are due, but not in its first 25 hours:");
            printTimelines(purged, bucket, say);
            say.accept(
                    "If a purge was a mistake, see 'Purged databases' in docs/operations/backup-and-restore.md first.");
            say.accept("");
        }
        List<TimelineId> unknown = stored.stream()
                .filter(timeline -> !survey.timelines().contains(timeline)
                        && !timeline.equals(survey.successor())
                        && !purges.timelines().containsKey(timeline))
                .toList();
        if (!unknown.isEmpty()) {
            say.accept("The catalog does not know these timelines. They were made after its last commit, or belong to");
            say.accept("another platform. A recovery neither uses nor deletes them:");
            printTimelines(unknown, bucket, say);
            say.accept("After a recovery, 'spg99 timelines list' shows those that you can adopt or delete.");
            say.accept("");
        }
    }

    private void printTimelines(List<TimelineId> timelines, ObjectStore bucket, Consumer<String> say)
            throws IOException {
        for (TimelineId timeline : timelines.subList(0, Math.min(timelines.size(), MOST_LISTED))) {
            String purged = Optional.ofNullable(purges.timelines().get(timeline))
                    .map(due -> due.equals(Instant.EPOCH)
                            ? "purged, due now; "
                            : "purged, due at %s UTC; ".formatted(format(due)))
                    .orElse("");
            say.accept("  timelines/%s/  %s%s".formatted(timeline, purged, owner(bucket, timeline)));
        }
        if (timelines.size() > MOST_LISTED) {
            say.accept("  and %d more".formatted(timelines.size() - MOST_LISTED));
        }
    }

    private static String owner(ObjectStore bucket, TimelineId timeline) throws IOException {
        try {
            return Origin.read(bucket, timeline)
                    .map(origin -> "%s/%s, made at %s UTC"
                            .formatted(origin.owner().tenant(), origin.owner().name(), format(origin.madeAt())))
                    .orElse("a database of unknown name");
        } catch (CorruptSnapshotException e) {
            return "its origin is damaged";
        }
    }
}
