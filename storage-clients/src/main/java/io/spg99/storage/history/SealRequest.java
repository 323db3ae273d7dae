package io.spg99.storage.history;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.agent.RoleLogin;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Asks for a new timeline that holds the committed state of another one at some moment. Everything that a seal reads is
 * in object storage. A repeated request for the same {@code timeline} returns the result of the first.
 *
 * @param timeline the new timeline
 * @param image the key of the source's base image
 * @param notBefore the new timeline's WAL begins at or after this position, and always after the cut
 * @param build the PostgreSQL build that the new timeline moves to; empty if it keeps the source's
 * @param prepare present for a masked or schema-only branch
 * @param passwords those that the roles get: for a reset the ones that were set in the database, and those of shared roles
 * @param shared for a branch with passwords; empty if its parent can share no roles
 * @param libraries the database's {@code preload_libraries}, if the seal runs the tenant's code
 * @param trial present if the seal only tries a move to another build, and no client waits for it
 * @param scheduled the seal makes a scheduled restore point, so all other seals come first
 */
public record SealRequest(
        TimelineId timeline,
        String image,
        TimelineBase source,
        Cut cut,
        Lsn notBefore,
        Contents contents,
        TimelineOwner owner,
        Optional<String> build,
        Optional<Prepare> prepare,
        List<RoleLogin> passwords,
        Optional<SharedLogins> shared,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> libraries,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Trial> trial,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean scheduled) {

    /** With the longest verifiers and scripts, this many fit into a message between nodes. */
    public static final int MOST_PASSWORDS = 200;

    public SealRequest {
        passwords = List.copyOf(passwords);
        libraries = List.copyOf(Objects.requireNonNullElse(libraries, List.of()));
        trial = Objects.requireNonNullElse(trial, Optional.empty());
    }

    /** The seal sets no passwords. */
    public SealRequest(
            TimelineId timeline,
            String image,
            TimelineBase source,
            Cut cut,
            Lsn notBefore,
            Contents contents,
            TimelineOwner owner,
            Optional<String> build,
            Optional<Prepare> prepare) {
        this(
                timeline,
                image,
                source,
                cut,
                notBefore,
                contents,
                owner,
                build,
                prepare,
                List.of(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                false);
    }

    /** The new timeline keeps the source's build. */
    public SealRequest(
            TimelineId timeline,
            String image,
            TimelineBase source,
            Cut cut,
            Lsn notBefore,
            Contents contents,
            TimelineOwner owner) {
        this(timeline, image, source, cut, notBefore, contents, owner, Optional.empty(), Optional.empty());
    }

    /** Returns the reason, for users, why a database with these slots stays in its group. */
    public static String slotsCannotMove(List<String> slots) {
        return "replication slots cannot move to another Safekeeper group: let the consumers catch up, and drop "
                + String.join(", ", slots);
    }

    public SealRequest withPasswords(List<RoleLogin> kept) {
        return new SealRequest(
                timeline, image, source, cut, notBefore, contents, owner, build, prepare, kept, shared, libraries,
                trial, scheduled);
    }

    /** Any other seal runs none of the tenant's code, so a missing library never keeps it from restoring a database. */
    public SealRequest withLibraries(List<String> names) {
        return build.isEmpty() && prepare.isEmpty()
                ? this
                : new SealRequest(
                        timeline, image, source, cut, notBefore, contents, owner, build, prepare, passwords, shared,
                        names, trial, scheduled);
    }

    public SealRequest asTrial(Trial kind) {
        return new SealRequest(
                timeline,
                image,
                source,
                cut,
                notBefore,
                contents,
                owner,
                build,
                prepare,
                passwords,
                shared,
                libraries,
                Optional.of(kind),
                scheduled);
    }

    public SealRequest asScheduled() {
        return new SealRequest(
                timeline, image, source, cut, notBefore, contents, owner, build, prepare, passwords, shared, libraries,
                trial, true);
    }

    /** Returns false if the seal must neither rebuild an index nor analyze a table. */
    public boolean rebuilds() {
        return !trial.equals(Optional.of(Trial.CHECK));
    }

    public SealRequest withShared(SharedLogins logins) {
        return new SealRequest(
                timeline,
                image,
                source,
                cut,
                notBefore,
                contents,
                owner,
                build,
                prepare,
                passwords,
                Optional.of(logins),
                libraries,
                trial,
                scheduled);
    }

    /**
     * Where the source's WAL is cut. The new timeline has the records that end at or before the cut.
     *
     * @param archived the seal is refused if the archive ends before this position
     * @param lsn the latest position of the cut; empty for the end of the archive
     * @param time if present, the cut is before the first commit that is later
     */
    public record Cut(Lsn archived, Optional<Lsn> lsn, Optional<Instant> time) {}

    /**
     * @param role the owner of the database, who runs the scripts
     * @param profile the name of the profile whose limits apply to them
     * @param locale the text of the database's {@code ServerLocale}, which a source that never had a writer still lacks
     * @param maxStorageBytes the branch's storage limit; zero if it has none
     */
    public record Prepare(
            Preparation steps, String role, String profile, Optional<String> locale, long maxStorageBytes) {}

    /** The timeline of a trial is only ever deleted. */
    public enum Trial {
        /** The seal does all that the move will do. */
        WHOLE,
        /** The seal leaves out the steps whose time grows with the tables, so its indexes may be wrong. */
        CHECK
    }

    /** What happens to the things that must not exist twice. */
    public enum Contents {
        /** A restore or a recovery keeps passwords and prepared transactions. */
        UNCHANGED,
        /** A branch rolls prepared transactions back, and its roles lose their passwords. */
        BRANCH,
        BRANCH_WITH_PASSWORDS,
        /**
         * A move to another Safekeeper group has every commit, so it also keeps subscriptions. It is refused if the
         * source has replication slots.
         */
        MOVED,
        /** This is a branch with passwords that lacks what {@code CREATE DATABASE} does not take from a template. */
        COPY_OF_TEMPLATE;

        public boolean isBranch() {
            return this == BRANCH || this == BRANCH_WITH_PASSWORDS || this == COPY_OF_TEMPLATE;
        }
    }

    public SealRequest withCut(Cut other) {
        return new SealRequest(
                timeline, image, source, other, notBefore, contents, owner, build, prepare, passwords, shared,
                libraries, trial, scheduled);
    }
}
