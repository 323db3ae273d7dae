package io.spg99.control.operation;

import io.spg99.control.rule.Refused;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.PostgresMajor;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The builds of the nodes that have answered. A database can be placed on any of them, so all must have its build. */
public record InstalledBuilds(List<NodeBuilds> nodes) {

    /** Returns the versions that a new database can have. */
    public List<PostgresMajor> versions() {
        return PostgresMajor.ALL.stream()
                .filter(version -> version == PostgresMajor.BUNDLED
                        || choose(version, Optional.empty()).isPresent())
                .toList();
    }

    /** @param name if present, no other build is considered */
    Optional<String> choose(PostgresMajor version, Optional<String> name) {
        return nodes.stream()
                .flatMap(node -> candidates(node, version, name))
                .filter(build ->
                        nodes.stream().allMatch(node -> node.named(build).isPresent()))
                .findFirst();
    }

    /** Says why {@link #choose} has found nothing. */
    Refused refusal(PostgresMajor version, Optional<String> name) {
        String what = name.map(build -> "the PostgreSQL build " + build).orElse("PostgreSQL " + version);
        if (nodes.isEmpty()) {
            return Refused.unavailable("no compute node has said whether it has " + what + ": try again in a moment");
        }
        List<String> lacking = nodes.stream()
                .filter(node -> candidates(node, version, name).findAny().isEmpty())
                .map(NodeBuilds::node)
                .toList();
        String cause = lacking.isEmpty()
                ? "the nodes have different builds of " + what
                : what + " is not installed on " + String.join(", ", lacking);
        return Refused.conflict("%s: the operator must run '%s' on each node with the role compute or pageserver"
                .formatted(cause, MissingBuildException.command(version.toString())));
    }

    /** Returns a sentence for each thing that a Pageserver lacks to upgrade from this version to this build. */
    List<String> missingPrograms(PostgresMajor from, Optional<String> build) {
        List<String> reasons = new ArrayList<>();
        for (NodeBuilds node : pageservers()) {
            if (node.of(from)
                    .noneMatch(old -> !old.name().equals(PostgresBuilds.BUNDLED)
                            && old.missingPrograms().isEmpty())) {
                reasons.add(
                        "an upgrade needs programs of PostgreSQL %s that %s lacks, such as pg_controldata: the operator must run '%s' there"
                                .formatted(from, node.node(), MissingBuildException.command(from.toString())));
            }
            build.flatMap(node::named)
                    .map(NodeBuilds.Build::missingPrograms)
                    .filter(missing -> !missing.isEmpty())
                    .ifPresent(missing -> reasons.add(
                            "the build %s on %s lacks programs that an upgrade needs (%s): the operator must install them"
                                    .formatted(build.orElseThrow(), node.node(), String.join(", ", missing))));
        }
        return reasons;
    }

    boolean lacksExtension(String build, String extension) {
        return nodes.stream()
                .flatMap(node -> node.named(build).stream())
                .anyMatch(found -> !found.extensions().contains(extension));
    }

    List<NodeBuilds> pageservers() {
        return nodes.stream().filter(NodeBuilds::pageserver).toList();
    }

    private static Stream<String> candidates(NodeBuilds node, PostgresMajor version, Optional<String> name) {
        return node.of(version)
                .map(NodeBuilds.Build::name)
                .filter(build -> name.orElse(build).equals(build));
    }
}
