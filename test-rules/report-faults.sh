#!/bin/sh
# Prints the faults of a build that went on after them, and nothing if it had none: report-faults.sh <root> <Maven's log>
set -eu
log=$2

# The compiler's findings have a position or a category in brackets.
grep -aE '^\[WARNING\] .*\[[^]]+\]' "$log" | sort -u

find "$1"/*/target/*-reports -name 'TEST-*.xml' -exec grep -lE '<testsuite .*(errors|failures)="[1-9]' {} + 2>/dev/null |
    sed -E 's#.*[/.]([A-Za-z0-9]+(-postgres-[0-9]+)?)\.xml$#Tests of \1 have failed.#'
# The first lines of a failure often show only a library, so the first three later frames of our own code follow them.
awk '/<<< (FAILURE|ERROR)!$|has made no progress for/ { lines = 4; frames = 3 }
    lines > 0 { lines--; print; next }
    /^\[(INFO|WARNING|ERROR)\]/ { frames = 0 }
    frames > 0 && /^\tat io\.spg99\./ { frames--; print }' "$log"
[ ! -s "$1/target/skipped-tests.txt" ] || sort -u "$1/target/skipped-tests.txt" | sed 's/^/This test was skipped: /'

# A test JVM that crashes or passes its time limit may leave no report.
grep -aE '^\[ERROR\] (There (are test failures|was a timeout)|Failed to execute goal|.*\.java:\[)' "$log" | sort -u
grep -aq '^\[INFO\] BUILD SUCCESS' "$log" || echo "Maven did not finish all modules."
