package io.spg99.testing.selection;

import java.util.List;

/** @param number that of {@code .ci/rotation} */
record Rotation(int number) {

    /** Returns 1, 2 or 3. */
    int third() {
        return Math.floorMod(number - 1, 3) + 1;
    }

    int shareAmong(List<Integer> shares) {
        return shares.get(Math.floorMod(number - 1, shares.size()));
    }

    /** Whether Error Prone checks the Java files of this name, although they have not changed. */
    boolean checksAgain(String name) {
        return Math.floorMod(name.hashCode(), 3) + 1 == third();
    }
}
