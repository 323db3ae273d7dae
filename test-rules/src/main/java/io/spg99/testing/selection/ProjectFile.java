package io.spg99.testing.selection;

/** @param path relative to the root of the project */
record ProjectFile(String path) {

    private static final String JAVA = ".java";

    /** Returns the top-level directory, or the file itself if it lies in the root. */
    String module() {
        return path.split("/", 2)[0];
    }

    boolean isJava() {
        return path.endsWith(JAVA);
    }

    /** Returns the name by which a test refers to this file: that of the class, or the file's with its extension. */
    String name() {
        return path.substring(path.lastIndexOf('/') + 1, path.length() - (isJava() ? JAVA.length() : 0));
    }

    /** Returns the directory without the part that tells main sources from tests. */
    String moduleAndPackage() {
        return path.substring(0, path.lastIndexOf('/') + 1).replace("/src/test/", "/src/main/");
    }

    /** Tests and their fixtures. The fixtures that start processes are main sources, because benchmarks use them too. */
    boolean isTestSource() {
        return isJava()
                && (path.contains("/src/test/java/")
                        || path.startsWith("test-support/")
                        || path.contains("/src/main/java/io/spg99/tests/"));
    }
}
