#!/bin/sh
# Builds the libraries of a compute's PostgreSQL: build.sh <output directory>. For this machine, and for the other architecture where there
# is a cross compiler. Never fails the build: PostgreSQL starts without them.
set -u
here=$(dirname "$0")
postgres="$here/../../../../postgres-runtime/src/main/c"
case "$(uname -s)-$(uname -m)" in
    Linux-x86_64) own=amd64 other=arm64v8 cross=aarch64-linux-gnu-gcc ;;
    Linux-aarch64) own=arm64v8 other=amd64 cross=x86_64-linux-gnu-gcc ;;
    *) echo "guard: not built, unsupported platform $(uname -s)-$(uname -m)"; exit 0 ;;
esac

# $1: name of the source; $2: what is missing without it
library() {
    [ "$out/$1.so" -nt "$here/$1.c" ] && [ "$out/$1.so" -nt "$postgres/spg99_postgres.h" ] && return
    for cc in $compilers; do
        if command -v "$cc" >/dev/null 2>&1; then
            mkdir -p "$out"
            if "$cc" -std=c11 -O2 -fPIC -shared -Wall -Wextra -Werror -fvisibility=hidden -I "$postgres" -o "$out/$1.so.new" "$here/$1.c"; then
                mv "$out/$1.so.new" "$out/$1.so"
            else
                rm -f "$out/$1.so.new"
                echo "$1: not built, $cc failed; $2"
            fi
            return
        fi
    done
    echo "$1: not built, no C compiler found; $2"
}

# $1: directory; $2: compilers to look for
libraries() {
    out=$1
    compilers=$2
    library spg99_guard "commits that are cancelled while they wait for the quorum are unprotected"
    library spg99_owner "owners of databases have no event triggers, and their roles no logins"
    library spg99_ctype "databases that older base images made keep the LC_CTYPE C"
}

libraries "$1/$own" "${CC:-} cc gcc clang"
! command -v "$cross" >/dev/null 2>&1 || libraries "$1/$other" "$cross"
