#!/bin/sh
# Lists the 30 test classes of the last build that took the most CPU time: report-times.sh <root of the project>
# ClassTimes writes the times. A class with tests of both JUnit and jqwik has two lines there.
set -eu
times=$1/target/test-times.txt
export LC_ALL=C

[ -f "$times" ] || times=/dev/null
echo "    wall      CPU"
awk '{ wall[$3] += $1; cpu[$3] += $2 } END { for (class in cpu) print cpu[class] / 1000, wall[class] / 1000, class }' "$times" |
    sort -n | awk '
        { printf "%6.0f s %6.0f s  %s\n", $2, $1, $3; wall += $2; cpu += $1 }
        END { printf "%6.0f s %6.0f s  all %d classes\n", wall, cpu, NR }' | tail -n 31
