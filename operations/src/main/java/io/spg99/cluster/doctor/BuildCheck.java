package io.spg99.cluster.doctor;

import io.spg99.storage.postgres.AddedBuild;
import io.spg99.storage.postgres.BuildDirectories;
import io.spg99.storage.postgres.OsUser;
import io.spg99.storage.postgres.Pgvector;
import io.spg99.storage.postgres.PostgresBinaries;
import io.spg99.storage.postgres.PostgresMajor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks that the machine's other builds of PostgreSQL have the fixes of the bundled one, and those of pgvector. */
record BuildCheck(Target target, BuildDirectories directories) implements Check {

    private static final Pattern MINOR = Pattern.compile("\\d+\\.(\\d+)");

    @Override
    public String name() {
        return "postgres";
    }

    @Override
    public List<Finding> run() throws IOException {
        if (!target.has("compute") && !target.has("pageserver")) {
            return List.of();
        }
        List<Finding> findings = new ArrayList<>();
        Set<String> names = new HashSet<>();
        for (Path installation : installations()) {
            try {
                AddedBuild build = AddedBuild.examine(installation, OsUser.forPostgres());
                // Of several installations with one name, only the first runs databases.
                if (names.add(build.name())) {
                    findings.add(compare(build, PostgresBinaries.bundledVersion()));
                    Pgvector.faults(build)
                            .map(faults -> "the build %s has an outdated extension: %s".formatted(build.name(), faults))
                            .ifPresent(message -> findings.add(warning(message, Pgvector.REMEDY)));
                }
            } catch (IOException e) {
                findings.add(warning(
                        "the build in %s cannot be used: %s".formatted(installation, e.getMessage()),
                        "repair the installation, or move its databases to another build and remove it"));
            }
        }
        return findings;
    }

    private List<Path> installations() throws IOException {
        List<Path> installations = new ArrayList<>();
        String home = target.settings().getString("spg99.compute.postgres.home");
        if (!home.isEmpty()) {
            installations.add(Path.of(home));
        }
        directories.entries().stream()
                .filter(entry -> !entry.hasOnlyClients())
                .forEach(entry -> installations.add(entry.path()));
        return installations;
    }

    Finding compare(AddedBuild build, String bundled) {
        String described = "the build %s in %s is PostgreSQL %s".formatted(build.name(), build.home(), build.version());
        // The minor versions of two major versions cannot be compared.
        return build.major() == PostgresMajor.BUNDLED && minor(build.version()) < minor(bundled)
                ? warning(
                        "%s, which is older than the bundled %s and lacks its fixes".formatted(described, bundled),
                        "upgrade the installation with its package manager, and restart the node")
                : ok(described);
    }

    /** A version such as {@code 17beta1} comes before all releases. */
    private static int minor(String version) {
        Matcher release = MINOR.matcher(version);
        return release.lookingAt() ? Integer.parseInt(release.group(1)) : -1;
    }
}
