package io.spg99.catalog.database;

import io.spg99.postgres.wal.TimelineId;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A database with all that descend from it, and the other databases that can have some of its data.
 *
 * @param members the database first, and each branch after its parent; of very many earlier purges, only the latest
 * @param parent its nearest ancestor that is not purged
 * @param reset the other databases that were reset from a member, and their later copies
 * @param sameName the other deleted databases of its name
 */
public record DatabaseFamily(
        List<Member> members, Optional<DatabaseRow> parent, List<DatabaseRow> reset, List<DatabaseRow> sameName) {

    /** The most members that are not purged. A larger family is that of a template, whose branches are customers. */
    public static final int MOST = 1000;

    /**
     * A live, deleted or purged database.
     *
     * @param timelines only the current one until it is purged
     * @param row empty once it is purged
     * @param erasureId the ID of the database whose erasure includes this one
     */
    public record Member(
            String id,
            String tenantId,
            String tenant,
            String name,
            Optional<String> parentId,
            List<TimelineId> timelines,
            Optional<DatabaseRow> row,
            Optional<String> erasureId,
            Optional<Instant> requestedAt,
            Optional<Instant> purgedAt) {}

    public Member root() {
        return members.getFirst();
    }

    public List<String> ids() {
        return members.stream().map(Member::id).toList();
    }

    /** Returns the members that are not purged yet. */
    public List<DatabaseRow> rows() {
        return members.stream().flatMap(member -> member.row().stream()).toList();
    }

    /** Returns the members that are not purged yet, and that no erasure includes. */
    public List<DatabaseRow> untouched() {
        return members.stream()
                .filter(member -> member.erasureId().isEmpty())
                .flatMap(member -> member.row().stream())
                .toList();
    }

    /** Returns the members that the erasure of this family purges or has purged. It stays the same while that runs. */
    public List<Member> counted() {
        return members.stream()
                .filter(member -> member.row().isPresent() || member.erasureId().equals(Optional.of(root().id())))
                .toList();
    }
}
