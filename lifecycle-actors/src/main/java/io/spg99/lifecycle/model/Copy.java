package io.spg99.lifecycle.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Optional;

/**
 * What a branch is created from, or a database is restored from.
 *
 * @param keepPasswords the roles of another database keep their passwords; a database's own roles always do
 * @param build for a move: the PostgreSQL build that the database continues on, with all of its commits
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record Copy(Source source, boolean keepPasswords, Optional<String> build) {

    /** The copy keeps the source's build. */
    public Copy(Source source, boolean keepPasswords) {
        this(source, keepPasswords, Optional.empty());
    }
}
