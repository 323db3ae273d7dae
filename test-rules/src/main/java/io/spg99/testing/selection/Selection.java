package io.spg99.testing.selection;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The program that the scripts run in the root of the project: {@code Selection DIRECTORY quick}, or {@code Selection
 * DIRECTORY NUMBER} for a full run. It reads the paths in the file {@code changed} of that directory, and writes these
 * files beside it, with one entry on each line:
 *
 * <ul>
 *   <li>{@code description} is for the developer.
 *   <li>{@code install} has the options of {@code .ci/install}, and {@code maven} those of Maven.
 *   <li>{@code repeat} has Maven's options for the repetitions of a quick run, if there are any.
 * </ul>
 */
public final class Selection {

    private Selection() {}

    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        Project project = Project.read(Path.of("").toAbsolutePath());
        Change change = new Change(project, Files.readAllLines(directory.resolve("changed")));
        if (arguments[1].equals("quick")) {
            QuickRun run = new QuickRun(project, change);
            write(directory, run.description(), run.needsOlderReleases(), run.mavenOptions(run.chosen()));
            if (!run.repeated().isEmpty()) {
                Files.write(directory.resolve("repeat"), run.mavenOptions(run.repeated()));
            }
        } else {
            FullRun run = new FullRun(project, change, new Rotation(Integer.parseInt(arguments[1])));
            write(directory, run.description(), run.needsOlderReleases(), run.mavenOptions());
        }
    }

    private static void write(Path directory, List<String> description, boolean olderReleases, List<String> maven)
            throws IOException {
        Files.write(directory.resolve("description"), description);
        Files.write(directory.resolve("install"), olderReleases ? List.of() : List.of("--no-older-releases"));
        Files.write(directory.resolve("maven"), maven);
    }
}
