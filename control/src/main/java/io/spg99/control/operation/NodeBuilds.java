package io.spg99.control.operation;

import io.spg99.postgres.PostgresMajor;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The PostgreSQL builds of a compute node or a Pageserver. Of each version, the preferred build comes first. */
public record NodeBuilds(String node, boolean pageserver, List<Build> builds) {

    /**
     * @param extensions empty if they are not known
     * @param missingPrograms those that an upgrade needs, and that the build lacks
     */
    public record Build(String name, Set<String> extensions, List<String> missingPrograms) {}

    Stream<Build> of(PostgresMajor version) {
        return builds.stream()
                .filter(build -> PostgresMajor.ofBuild(build.name()).equals(Optional.of(version)));
    }

    Optional<Build> named(String name) {
        return builds.stream().filter(build -> build.name().equals(name)).findFirst();
    }
}
