#!/bin/sh
# Builds the library that reports sessions: build.sh <output directory>. For this machine, and for the other architecture where there is a
# cross compiler. Never fails the build: the Gateway asks PostgreSQL after each transaction where there is none.
set -u
here=$(dirname "$0")
postgres="$here/../../../../postgres-runtime/src/main/c"
case "$(uname -s)-$(uname -m)" in
    Linux-x86_64) own=amd64 other=arm64v8 cross=aarch64-linux-gnu-gcc ;;
    Linux-aarch64) own=arm64v8 other=amd64 cross=x86_64-linux-gnu-gcc ;;
    *) echo "session report: not built, unsupported platform $(uname -s)-$(uname -m)"; exit 0 ;;
esac

# $1: directory; $2: compilers to look for
build() {
    library="$1/spg99_session.so"
    [ "$library" -nt "$here/spg99_session.c" ] && [ "$library" -nt "$postgres/spg99_postgres.h" ] && return
    for cc in $2; do
        command -v "$cc" >/dev/null 2>&1 || continue
        mkdir -p "$1"
        if "$cc" -std=gnu11 -O2 -fPIC -shared -Wall -Wextra -Werror -fvisibility=hidden -I "$postgres" -o "$library.new" "$here/spg99_session.c"; then
            mv "$library.new" "$library"
        else
            rm -f "$library.new"
            echo "session report: not built, $cc failed; sessions are asked after each transaction"
        fi
        return
    done
    echo "session report: not built, no C compiler found; sessions are asked after each transaction"
}

build "$1/$own" "${CC:-} cc gcc clang"
! command -v "$cross" >/dev/null 2>&1 || build "$1/$other" "$cross"
