#!/bin/sh
# Lists the tests that a build skipped: report-skipped.sh <file that SkippedTests wrote> <true if a skipped test is an error>
set -eu
[ -s "$1" ] || exit 0
echo "These tests were skipped:"
sort -u "$1" | sed 's/^/  /'
[ "$2" != true ] || { echo "No test may be skipped in CI. Let .ci/install provide what it needs." && exit 1; }
