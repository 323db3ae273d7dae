package io.spg99.control.erasure;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.database.DatabaseFamily;
import io.spg99.catalog.database.DatabaseFamily.Member;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.control.cluster.UnknownTimelines.Leftovers;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.setting.Protection;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.settings.Plural;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** What an erasure would do, or has done so far. The OpenAPI document describes the fields. */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
record Receipt(
        String id,
        String tenant,
        String name,
        String state,
        int count,
        Optional<Instant> requestedAt,
        Optional<Instant> purgedAt,
        Optional<String> waitingFor,
        Optional<Instant> delayedUntil,
        List<Item> databases,
        List<Sharer> shared,
        List<Remnants.Remnant> remains) {

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Item(
            String id,
            String name,
            Optional<String> parentId,
            String state,
            @JsonProperty("protected") boolean guarded,
            List<String> timelines,
            Optional<Instant> purgedAt) {

        static Item of(Member member) {
            return new Item(
                    member.id(),
                    member.name(),
                    member.parentId(),
                    member.row().map(row -> state(member, row)).orElse("purged"),
                    member.row().filter(Receipt::isProtected).isPresent(),
                    member.timelines().stream().map(TimelineId::value).toList(),
                    member.purgedAt());
        }

        private static String state(Member member, DatabaseRow row) {
            boolean kept = row.shown().history().purgeAt().isPresent();
            if (member.erasureId().isPresent() || (row.state().equals(Lifecycle.DELETING.word()) && !kept)) {
                return "purging";
            }
            return kept ? "deleted" : "live";
        }
    }

    /** A database that is not purged, and has or can have some of the data. */
    record Sharer(String id, String name, String reason, String note) {}

    static Receipt of(DatabaseFamily family, Leftovers left, Remnants remnants) {
        Member root = family.root();
        boolean planned = !family.untouched().isEmpty();
        Optional<String> waitingFor = planned ? Optional.empty() : waitingFor(family.rows(), left);
        Optional<Instant> purgedAt = latest(family.members(), Member::purgedAt)
                .filter(_ -> family.rows().isEmpty());
        Instant purged = purgedAt.orElseGet(ClusterClock::now);
        return new Receipt(
                root.id(),
                root.tenant(),
                root.name(),
                planned ? "planned" : waitingFor.isPresent() ? "erasing" : "erased",
                family.counted().size(),
                latest(family.members(), Member::requestedAt).filter(_ -> !planned),
                purgedAt,
                waitingFor,
                left.deferredUntil(),
                family.members().stream().map(Item::of).toList(),
                shared(family, left),
                remnants.after(purged, left.deferredUntil().orElse(purged)));
    }

    private static Optional<Instant> latest(List<Member> members, Function<Member, Optional<Instant>> time) {
        return members.stream().flatMap(member -> time.apply(member).stream()).max(Comparator.naturalOrder());
    }

    private static boolean isProtected(DatabaseRow row) {
        return Protection.isOn(row.shown().more());
    }

    private static Optional<String> waitingFor(List<DatabaseRow> rows, Leftovers left) {
        if (!rows.isEmpty()) {
            return rows.stream()
                    .filter(Receipt::isProtected)
                    .findFirst()
                    .map(row -> "\"%s\" has been protected since the request, and is purged when that is turned off."
                            .formatted(row.spec().name()))
                    .or(() ->
                            Optional.of("The platform is still purging %s, which needs all Safekeepers and the bucket."
                                    .formatted(Plural.of(rows.size(), "database"))));
        }
        if (left.deferredUntil().isPresent()) {
            return Optional.of("The platform was recovered, so it deletes nothing from the bucket before %s."
                    .formatted(left.deferredUntil().get()));
        }
        return left.unfinished() == 0
                ? Optional.empty()
                : Optional.of("The bucket still has objects of %s, or an upload can still add one."
                        .formatted(Plural.of(left.unfinished(), "timeline")));
    }

    /** A database appears once, with the gravest reason. */
    private static List<Sharer> shared(DatabaseFamily family, Leftovers left) {
        Map<String, Sharer> byId = new LinkedHashMap<>();
        add(
                byId,
                family.reset(),
                "reset",
                "It was reset from one of these databases, or copied from one that was, so it can have their data.");
        left.users()
                .forEach(
                        user -> byId.putIfAbsent(
                                user.databaseId(),
                                new Sharer(
                                        user.databaseId(),
                                        user.name(),
                                        "blocks",
                                        "It uses stored blocks of these databases, which stay in the bucket as long as it does.")));
        add(
                byId,
                family.sameName(),
                "same_name",
                "It is another deleted database of this name. Only its ID erases it.");
        add(
                byId,
                family.parent().stream().toList(),
                "parent",
                "The database was copied from it. It keeps its own data, and the blocks that the two have shared.");
        return List.copyOf(byId.values());
    }

    private static void add(Map<String, Sharer> byId, List<DatabaseRow> rows, String reason, String note) {
        rows.forEach(row ->
                byId.putIfAbsent(row.id(), new Sharer(row.id(), row.spec().name(), reason, note)));
    }
}
