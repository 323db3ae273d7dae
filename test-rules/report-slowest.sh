#!/bin/sh
# Lists the test classes of the last build, the slowest first: report-slowest.sh <root of the project> [number of classes]
# ClassTimes writes the file. A class with tests of both JUnit and jqwik has two lines there.
set -eu
times=$1/target/test-times.txt
echo "The slowest test classes, with their wall time and CPU time:"
[ -f "$times" ] || exit 0
export LC_ALL=C
awk '{ wall[$3 " " $4] += $1; cpu[$3 " " $4] += $2 } END { for (class in wall) print wall[class], cpu[class], class }' "$times" |
    sort -rn |
    awk -v most="${2:-100}" '
        NR <= most { printf "%6.0f s %6.0f s  %s (%s)\n", $1 / 1000, $2 / 1000, $3, $4 }
        { wall += $1; cpu += $2 }
        END { printf "%6.0f s %6.0f s  all %d classes\n", wall / 1000, cpu / 1000, NR }'
