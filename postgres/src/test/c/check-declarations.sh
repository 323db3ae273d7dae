#!/bin/sh
# Compares spg99_postgres.h and the header of one major version with PostgreSQL's server headers of that version:
#
#   sh check-declarations.sh <directory that pg_config --includedir-server prints> [<directory with our headers>]
#
# facts.awk turns our headers into a program that prints each size, offset, width, constant and type. The program is
# built with our headers and with the real ones, and both builds must print the same. The script exits with 0 and prints
# the number of facts, or exits with 1 and names each difference.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
if [ $# -lt 1 ] || [ $# -gt 2 ]; then
    echo "usage: sh check-declarations.sh <PostgreSQL's server include directory> [<directory with our headers>]" >&2
    exit 2
fi
include=$1
ours=$(cd "${2:-$here/../../main/c}" && pwd)
[ -f "$include/postgres.h" ] || { echo "no such file: $include/postgres.h" >&2; exit 2; }
version=$(awk '$1 == "#define" && $2 == "PG_MAJORVERSION_NUM" { print $3 }' "$include/pg_config.h")
version_header=$ours/spg99_postgres_$version.h
[ -f "$version_header" ] || { echo "no such file: $version_header" >&2; exit 2; }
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

awk -f "$here/facts.awk" "$ours/spg99_postgres.h" "$version_header" >"$work/facts.c" || exit 1
facts declared -DSPG99_VERSION_HEADER="\"$version_header\""
# A server that was built with a glibc before 2.26 asks for this header, whose content is now in locale.h.
: >"$work/xlocale.h"
# The server's headers include those of OpenSSL, GSSAPI and ICU, which a self-contained installation has one level up.
facts real -DREAL_HEADERS -I "$include" -I "$include/.." -idirafter "$work"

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
