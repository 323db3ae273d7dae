package io.spg99.operations.doctor;

import io.spg99.postgres.AddedBuild;
import io.spg99.postgres.BuildDirectories;
import io.spg99.postgres.MinorVersions;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.Pgvector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Checks that the machine's other builds of PostgreSQL have the fixes of the bundled one, and those of pgvector. */
record BuildCheck(CheckedNode target, BuildDirectories directories) implements DoctorCheck {

    @Override
    public String name() {
        return "postgres";
    }

    @Override
    public List<CheckResult> run() throws IOException {
        if (!target.has("compute") && !target.has("pageserver")) {
            return List.of();
        }
        List<CheckResult> findings = new ArrayList<>();
        Set<String> names = new HashSet<>();
        for (Path installation : installations()) {
            try {
                AddedBuild build = AddedBuild.examine(installation, OsUser.forPostgres());
                // Of several installations with one name, only the first runs databases.
                if (names.add(build.name())) {
                    findings.add(checkVersion(build));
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

    CheckResult checkVersion(AddedBuild build) {
        return MinorVersions.missingFixes(build)
                .map(message -> warning(
                        message,
                        MinorVersions.remedy(build.major())
                                + "; then restart the node, or move the databases if the new build has another name"))
                .orElseGet(() -> ok(
                        "the build %s in %s is PostgreSQL %s".formatted(build.name(), build.home(), build.version())));
    }
}
