package io.spg99.testing.selection;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The program that the scripts run in the root of the project: {@code Selection DIRECTORY quick}, or {@code Selection
 * DIRECTORY NUMBER [ELAPSED]} for a part of a full run. {@code ELAPSED} selects the second part, and is the seconds that
 * the first one has taken. The program reads the paths in the file {@code changed} of that directory, and writes these
 * files beside it, with one entry on each line:
 *
 * <ul>
 *   <li>{@code description} is for the developer.
 *   <li>{@code install} has the options of {@code .ci/install}, and {@code maven} those of Maven.
 *   <li>{@code chosen} has the names of the classes that Maven must run.
 *   <li>{@code repeat} has Maven's options for the repetitions of a quick run, if there are any.
 * </ul>
 */
public final class Selection {

    private Selection() {}

    public static void main(String[] arguments) throws IOException {
        try {
            choose(Path.of(arguments[0]), List.of(arguments).subList(1, arguments.length));
        } catch (IllegalArgumentException wrongRow) {
            System.err.println(wrongRow.getMessage());
            System.exit(1);
        }
    }

    private static void choose(Path directory, List<String> kind) throws IOException {
        Project project = Project.read(Path.of("").toAbsolutePath());
        Change change = new Change(project, Files.readAllLines(directory.resolve("changed")));
        if (kind.getFirst().equals("quick")) {
            QuickRun run = new QuickRun(project, change);
            write(
                    directory,
                    new Plan(
                            run.description(), run.chosen(), run.needsOlderReleases(), run.mavenOptions(run.chosen())));
            if (!run.repeated().isEmpty()) {
                Files.write(directory.resolve("repeat"), run.mavenOptions(run.repeated()));
            }
        } else {
            FullRun run = new FullRun(project, change, new Rotation(Integer.parseInt(kind.getFirst())));
            write(directory, kind.size() == 1 ? run.firstPart() : run.secondPart(Integer.parseInt(kind.get(1))));
        }
    }

    private static void write(Path directory, Plan plan) throws IOException {
        Files.write(directory.resolve("description"), plan.description());
        Files.write(
                directory.resolve("chosen"),
                plan.chosen().stream().map(TestSource::name).toList());
        Files.write(
                directory.resolve("install"), plan.needsOlderReleases() ? List.of() : List.of("--no-older-releases"));
        Files.write(directory.resolve("maven"), plan.mavenOptions());
    }
}
