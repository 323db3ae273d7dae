package io.spg99.testing.selection;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The options of Maven that {@link FullRun} and {@link QuickRun} both derive from a change. */
final class BuildOptions {

    private BuildOptions() {}

    /** @param alsoChecked accepts the names of the unchanged classes that Error Prone checks too */
    static List<String> of(Project project, Change change, Predicate<String> alsoChecked) {
        List<String> options = new ArrayList<>();
        if (!change.editsBuild()) {
            options.add(project.classNames().stream()
                    .filter(name -> !change.editsFileNamed(name) && !alsoChecked.test(name))
                    .collect(Collectors.joining("|", "-Derror-prone.files=-XepExcludedPaths:.*/(", ")[.]java")));
        }
        // The seeds are fixed, so they find nothing new in code that has not changed.
        if (!change.editsBuild() && !change.editsAny("storage-", "postgres-runtime/", "simulation/")) {
            options.add("-Dspg99.wal.seeds=1000");
        }
        return options;
    }

    /** Maven takes an empty list of tests for all of them, so an empty list becomes a name that no class has. */
    static String tests(String property, List<String> patterns) {
        return "-D%s=%s".formatted(property, patterns.isEmpty() ? "NoTest" : String.join(",", patterns));
    }
}
