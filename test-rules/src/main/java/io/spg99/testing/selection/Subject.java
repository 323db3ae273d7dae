package io.spg99.testing.selection;

import java.util.List;

/**
 * A row of {@code .ci/subjects}.
 *
 * @param paths parts of the paths of the files that the class tests, in which {@code ^} stands for the root
 */
record Subject(String className, List<String> paths) {

    static Subject parse(List<String> columns) {
        return new Subject(columns.getFirst(), List.copyOf(columns.subList(1, columns.size())));
    }

    boolean includes(ProjectFile file) {
        return paths.stream().anyMatch(("^" + file.path())::contains);
    }
}
