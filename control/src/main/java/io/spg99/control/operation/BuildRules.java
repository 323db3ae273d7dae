package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.compute.image.ImageKeys;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.PreflightChecks;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.postgres.PostgresMajor;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Chooses the build of a new database. An empty result means that the Database actor needs no instruction. */
record BuildRules(OfferedVersions versions) {

    /**
     * A test database should have the application's version, so a statement passes on that of its own database. A
     * maintenance database may be older than the operator's default, and must not hide it.
     */
    PostgresMajor defaultFor(Caller caller) {
        PostgresMajor standard = versions.byDefault();
        if (!(caller instanceof Caller.Session session)) {
            return standard;
        }
        boolean maintenance = session.database().attributes().createdBy().equals(CreateBySql.BY_LOGIN);
        return PostgresMajor.numbered(session.database().view().postgresVersion())
                .filter(own -> !maintenance || own.number() > standard.number())
                .orElse(standard);
    }

    CompletionStage<Optional<String>> forEmpty(Caller caller, PostgresChoice choice) {
        PostgresMajor version = choice.version().orElseGet(() -> defaultFor(caller));
        return version == PostgresMajor.BUNDLED && choice.build().isEmpty()
                ? completedStage(Optional.empty())
                : require(version, version, choice.build());
    }

    CompletionStage<Optional<String>> forBranch(LocatedMoment source, PostgresChoice choice) {
        String image = source.base().image();
        PostgresMajor has = ImageKeys.majorOf(image);
        PostgresMajor version = choice.version().orElse(has);
        if (version.number() < has.number()) {
            throw Refused.conflict(
                    "\"%s\" has PostgreSQL %s at that moment, and a branch cannot have a lower version: choose a moment before its upgrade"
                            .formatted(source.databaseName(), has));
        }
        boolean keepsBuild = choice.build().isEmpty() || choice.build().equals(ImageKeys.buildOf(image));
        return version == has && keepsBuild ? completedStage(Optional.empty()) : require(has, version, choice.build());
    }

    private CompletionStage<Optional<String>> require(
            PostgresMajor from, PostgresMajor version, Optional<String> name) {
        return versions.installed().get().thenApply(installed -> {
            String build = installed.choose(version, name).orElseThrow(() -> installed.refusal(version, name));
            List<String> missing = from == version ? List.of() : installed.missingPrograms(from, Optional.of(build));
            PreflightChecks.require(
                    HistoryAction.UPGRADE,
                    missing.stream().map(PreflightFact.CannotUpgrade::new).toList());
            return Optional.of(build);
        });
    }
}
