package io.spg99.testing.selection;

import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The files that differ from an earlier commit, and the tests that they touch. */
final class Change {

    private final Project project;
    private final List<ProjectFile> files;
    private final Set<String> names;
    private final Set<ProjectFile> usersOfChangedFixtures;

    Change(Project project, List<String> paths) {
        this.project = project;
        this.files = paths.stream().map(ProjectFile::new).toList();
        this.names = files.stream().map(ProjectFile::name).collect(Collectors.toSet());
        this.usersOfChangedFixtures = withUsers(project, files);
    }

    /** Returns the changed test sources, and those that use one of them, also through further fixtures. */
    private static Set<ProjectFile> withUsers(Project project, List<ProjectFile> files) {
        Set<ProjectFile> found = new HashSet<>();
        List<ProjectFile> next =
                files.stream().filter(ProjectFile::isTestSource).toList();
        while (found.addAll(next)) {
            List<ProjectFile> used = next;
            next = project.sources().stream()
                    .filter(source -> !found.contains(source.file()))
                    .filter(source -> used.stream().anyMatch(fixture -> uses(source, fixture)))
                    .map(TestSource::file)
                    .toList();
        }
        return found;
    }

    /** A module sees its own test sources, and only the main sources of other modules. */
    private static boolean uses(TestSource source, ProjectFile fixture) {
        return source.words().contains(fixture.name())
                && (fixture.path().contains("/src/main/")
                        || fixture.module().equals(source.file().module()));
    }

    boolean edits(TestSource test) {
        return files.contains(test.file());
    }

    /** A change of the build counts for every module. */
    boolean editsModuleOf(TestSource test) {
        return editsBuild() || editsAny(test.file().module() + "/");
    }

    /** Whether a changed path begins with one of these texts. */
    private boolean editsAny(String... prefixes) {
        return files.stream().anyMatch(file -> Stream.of(prefixes).anyMatch(file.path()::startsWith));
    }

    /** Whether the build's rules or the versions of its libraries may have changed. */
    private boolean editsBuild() {
        return editsAny("pom.xml", ".mvn/");
    }

    /** Whether the class, one of its fixtures, or a file that it tests has changed. */
    boolean touches(TestSource test) {
        if (usersOfChangedFixtures.contains(test.file())) {
            return true;
        }
        if (test.isIntegrationTest()) {
            return filesTestedBy(test) > 0;
        }
        String ownPackage = test.file().moduleAndPackage();
        return !Collections.disjoint(test.words(), names)
                || files.stream()
                        .anyMatch(file ->
                                !file.isTestSource() && file.moduleAndPackage().equals(ownPackage));
    }

    long filesTestedBy(TestSource integrationTest) {
        return files.stream()
                .filter(file -> !file.isTestSource())
                .filter(project.subjectOf(integrationTest)::includes)
                .count();
    }

    long classesNamedBy(TestSource test) {
        return test.words().stream().filter(names::contains).count();
    }

    /** Returns the options of Maven with which Error Prone checks the changed files, or all after a change of the build. */
    List<String> errorProneOptions() {
        if (editsBuild()) {
            return List.of();
        }
        return List.of(project.classNames().stream()
                .filter(name -> !names.contains(name))
                .collect(Collectors.joining("|", "-Derror-prone.files=-XepExcludedPaths:.*/(", ")[.]java")));
    }
}
