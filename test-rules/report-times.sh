#!/bin/sh
# Lists the test classes of the last build beside their budgets, the most expensive last: report-times.sh <root of the project>
# With --write after the root, it makes their CPU times the new budgets instead.
# ClassTimes writes the times. A class with tests of both JUnit and jqwik has two lines there.
set -eu
times=$1/target/test-times.txt budgets=$1/.ci/budgets
export LC_ALL=C

# Prints a line "<CPU seconds> <wall seconds> <class>" for each class.
measured() {
    [ ! -f "$times" ] ||
        awk '{ wall[$3] += $1; cpu[$3] += $2 } END { for (class in cpu) print cpu[class] / 1000, wall[class] / 1000, class }' "$times"
}

if [ "${2:-}" = --write ]; then
    {
        grep '^#' "$budgets"
        measured | awk '
            FILENAME != "-" { if (!/^#/) budget[$1] = $2; next }
            { budget[$3] = int($1) + 1 }
            END { for (class in budget) print class, budget[class] }' "$budgets" - | sort
    } >"$budgets.new"
    mv "$budgets.new" "$budgets"
    exit
fi

echo "    wall      CPU   budget"
# A slow machine needs up to twice the budget, and the start of a JVM counts for its first class.
measured | sort -n | awk '
    FILENAME != "-" { if (!/^#/) budget[$1] = $2; next }
    {
        remark = !($3 in budget) ? " (no budget)" : $1 > 2 * budget[$3] + 5 ? " (far over its budget)" : ""
        printf "%6.0f s %6.0f s %6d s  %s%s\n", $2, $1, budget[$3], $3, remark
        wall += $2; cpu += $1; allowed += budget[$3]; classes++
    }
    END { printf "%6.0f s %6.0f s %6d s  all %d classes\n", wall, cpu, allowed, classes }' "$budgets" -
