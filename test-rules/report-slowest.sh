#!/bin/sh
# Lists the slowest test classes of the last build: report-slowest.sh <root of the project> [number of classes]
set -eu
cd "$1"
echo "The slowest test classes:"
grep -sH '^Tests run: ' ./*/target/*-reports/*.txt |
    sed -nE 's|^\./([^/]+)/.*Time elapsed: ([0-9.,]+) s.* in (.*\.)?([^.]+)$|\2 \4 \1|p' |
    tr -d , |
    LC_ALL=C sort -rn |
    LC_ALL=C awk -v most="${2:-40}" 'NR <= most { printf "%6.0f s  %s (%s)\n", $1, $2, $3 }'
