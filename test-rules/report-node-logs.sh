#!/bin/sh
# Prints the last warnings and errors that nodes logged while an integration test failed: report-node-logs.sh <root of the project>
# It takes the first four failures. Classes run in parallel, so a line may come from another class. Each line names its log.
set -eu
events=$1/target/test-events.tsv nodes=$1/multi-jvm-tests/target/nodes
[ -f "$events" ] && [ -d "$nodes" ] || exit 0
export LC_ALL=C

# Both files have their times in UTC. Their first 19 characters are whole seconds.
awk -F '\t' '$1 == "failed" && $2 ~ /IT$/ && ++failures <= 4 {
    sub(/: .*/, "", $5)
    print substr($3, 1, 19), substr($4, 1, 19), $5
}' "$events" | while read -r from to test; do
    lines=$(cd "$nodes" && grep -raHE '^[0-9T:.Z-]+ (WARN|ERROR) ' . | awk -v from="$from" -v to="$to" '{
        log_file = substr($0, 3, index($0, ":") - 3)
        line = substr($0, index($0, ":") + 1)
        if (substr(line, 1, 19) >= from && substr(line, 1, 19) <= to) print substr(line, 1, 300) " (" log_file ")"
    }' | sort -u | tail -n 12)
    [ -z "$lines" ] || printf 'The nodes logged this during %s:\n%s\n' "$test" "$lines"
done
