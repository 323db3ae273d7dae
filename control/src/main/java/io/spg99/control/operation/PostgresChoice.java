package io.spg99.control.operation;

import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.postgres.PostgresMajor;
import java.util.Optional;

/** The PostgreSQL that a request names. A build implies its version. */
public record PostgresChoice(Optional<PostgresMajor> version, Optional<String> build) {

    public static final String VERSION = "postgres_version";
    public static final PostgresChoice NONE = new PostgresChoice(Optional.empty(), Optional.empty());

    /** @throws Refused if the build has no valid name, or another version */
    public PostgresChoice {
        if (build.isPresent()) {
            PostgresMajor ofBuild = build.filter(name -> name.matches("[a-z0-9-]{1,40}"))
                    .flatMap(PostgresMajor::ofBuild)
                    .orElseThrow(() -> Refused.badField(
                            ChangeRequest.BUILD,
                            "\"" + ChangeRequest.BUILD + "\" must be a name that 'spg99 postgres list' shows"));
            if (version.orElse(ofBuild) != ofBuild) {
                throw Refused.badField(
                        ChangeRequest.BUILD,
                        "the build %s has PostgreSQL %s, but \"%s\" is %s: send only one of them"
                                .formatted(build.get(), ofBuild, VERSION, version.orElseThrow()));
            }
            version = Optional.of(ofBuild);
        }
    }

    /** Accepts only a major version, because nobody can choose the minor one. */
    public static Optional<PostgresMajor> parse(String text) {
        return PostgresMajor.ALL.stream()
                .filter(major -> major.toString().equals(text.strip()))
                .findFirst();
    }

    /** Fails if the database has another version, because no change of settings upgrades it. */
    static void requireVersionOf(DatabaseView database, PostgresMajor wanted) {
        String name = database.tenant() + "/" + database.name();
        String has = "\"" + database.name() + "\" runs on PostgreSQL " + database.postgresVersion();
        if (wanted.number() > database.postgresVersion()) {
            throw Refused.conflict("%s: 'spg99 db upgrade %s --to %s' upgrades it".formatted(has, name, wanted));
        }
        if (wanted.number() < database.postgresVersion()) {
            throw Refused.conflict(
                    "%s, and 'spg99 db upgrade' cannot lower a version: 'spg99 db restore %s --at MOMENT' returns to a moment before an upgrade"
                            .formatted(has, name));
        }
    }
}
