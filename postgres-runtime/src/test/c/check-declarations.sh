#!/bin/sh
# Compares spg99_postgres.h with PostgreSQL's server headers:
#
#   sh check-declarations.sh <directory that pg_config --includedir-server prints> [<another header to check>]
#
# facts.awk turns the header into a program that prints each size, offset, width, constant and type. The program is
# built with our header and with the real ones, and both builds must print the same. The script exits with 0 and prints
# the number of facts, or exits with 1 and names each difference.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
if [ $# -lt 1 ] || [ $# -gt 2 ]; then
    echo "usage: sh check-declarations.sh <PostgreSQL's server include directory> [<header>]" >&2
    exit 2
fi
include=$1
header=${2:-$here/../../main/c/spg99_postgres.h}
for file in "$include/postgres.h" "$header"; do
    [ -f "$file" ] || { echo "no such file: $file" >&2; exit 2; }
done
header=$(cd "$(dirname "$header")" && pwd)/$(basename "$header")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# facts <name of the output> <compiler option>...
facts() {
    name=$1
    shift
    if ! "${CC:-cc}" -std=gnu11 -D_GNU_SOURCE -w -I "$here" "$@" -o "$work/program" "$work/facts.c"; then
        echo "the declarations do not compile with the $name headers"
        exit 1
    fi
    "$work/program" >"$work/$name"
}

awk -f "$here/facts.awk" "$header" >"$work/facts.c" || exit 1
facts declared
# The server's headers include those of OpenSSL, GSSAPI and ICU, which a self-contained installation has one level up.
facts real -DREAL_HEADERS -I "$include" -I "$include/.."

paste "$work/declared" "$work/real" | awk -F '\t' '
    $2 != $4 {
        differences++
        if (sub(/ has the declared type$/, "", $1)) print "type of " $1 ": PostgreSQL declares another one"
        else print $1 ": declared=" $2 " PostgreSQL=" $4
    }
    END {
        print "compared " NR " facts with PostgreSQL\047s headers: " differences + 0 " differ"
        exit differences > 0
    }'
