package io.spg99.lifecycle.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.storage.history.Preparation;
import java.time.Duration;
import java.util.Optional;

/**
 * What a branch is created from, or a database is restored from.
 *
 * @param keepPasswords the roles of another database keep their passwords; a database's own roles always do
 * @param build for a move: the PostgreSQL build that the database continues on, with all of its commits
 * @param preparation present for a masked or schema-only branch
 * @param groupMove present if the database continues in another Safekeeper group
 * @param template present, and true, if the source is the template of a {@code CREATE DATABASE}
 * @param maxPause a move to another build fails if it keeps the database closed for longer
 * @param keepsSlots present, and true, if a move to another build fails rather than drop a replication slot
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record Copy(
        LocatedMoment source,
        boolean keepPasswords,
        Optional<String> build,
        Optional<Preparation> preparation,
        Optional<GroupMove> groupMove,
        Optional<Boolean> template,
        Optional<Duration> maxPause,
        Optional<Boolean> keepsSlots) {

    /** The copy has the source's rows unchanged. */
    public Copy(LocatedMoment source, boolean keepPasswords, Optional<String> build) {
        this(
                source,
                keepPasswords,
                build,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /** The copy keeps the source's build. */
    public Copy(LocatedMoment source, boolean keepPasswords) {
        this(source, keepPasswords, Optional.empty());
    }

    public static Copy ofTemplate(LocatedMoment source) {
        return new Copy(
                source,
                true,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.of(true),
                Optional.empty(),
                Optional.empty());
    }

    public Copy with(Optional<Preparation> changed) {
        return new Copy(source, keepPasswords, build, changed, groupMove, template, maxPause, keepsSlots);
    }

    public Copy withBuild(Optional<String> other) {
        return new Copy(source, keepPasswords, other, preparation, groupMove, template, maxPause, keepsSlots);
    }

    public Copy withMaxPause(Optional<Duration> limit) {
        return new Copy(source, keepPasswords, build, preparation, groupMove, template, limit, keepsSlots);
    }

    public Copy keepingSlots(boolean keeps) {
        return new Copy(
                source,
                keepPasswords,
                build,
                preparation,
                groupMove,
                template,
                maxPause,
                keeps ? Optional.of(true) : Optional.empty());
    }
}
