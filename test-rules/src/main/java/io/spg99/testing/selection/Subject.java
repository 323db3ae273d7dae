package io.spg99.testing.selection;

import java.util.List;

/**
 * A row of {@code .ci/subjects}.
 *
 * @param third 1, 2 or 3
 * @param paths parts of the paths of the files that the class tests, in which {@code ^} stands for the root
 */
record Subject(String className, int third, List<String> paths) {

    static Subject parse(List<String> columns) {
        if (columns.size() < 3 || !columns.get(1).matches("[123]")) {
            throw new IllegalArgumentException(
                    "A row of .ci/subjects needs a class, a third from 1 to 3, and at least one path: " + columns);
        }
        return new Subject(
                columns.getFirst(), Integer.parseInt(columns.get(1)), List.copyOf(columns.subList(2, columns.size())));
    }

    boolean includes(ProjectFile file) {
        return paths.stream().anyMatch(("^" + file.path())::contains);
    }
}
