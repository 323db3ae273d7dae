#!/bin/sh
# Builds the read-through library and the program that punches holes: build.sh <output directory>. For this machine, and for the other
# architecture where there is a cross compiler. Never fails the build: without them everything is fetched before PostgreSQL starts, and
# nothing is evicted.
set -u
here=$(dirname "$0")
postgres="$here/../../../../postgres-runtime/src/main/c"
case "$(uname -s)-$(uname -m)" in
    Linux-x86_64) own=amd64 other=arm64v8 cross=aarch64-linux-gnu-gcc ;;
    Linux-aarch64) own=arm64v8 other=amd64 cross=x86_64-linux-gnu-gcc ;;
    *) echo "read-through: not built, unsupported platform $(uname -s)-$(uname -m)"; exit 0 ;;
esac
consequence="everything is fetched before PostgreSQL starts"
# build <source> <target> <option>...
build() {
    source="$here/$1"
    target="$out/$2"
    shift 2
    if [ "$target" -nt "$source" ] && [ "$target" -nt "$postgres/spg99_postgres.h" ]; then
        return
    fi
    mkdir -p "$out"
    if "$compiler" -std=c11 -O2 -Wall -Wextra -Werror -I "$postgres" "$@" -o "$target.new" "$source" -ldl; then
        mv "$target.new" "$target"
    else
        rm -f "$target.new"
        echo "read-through: $target not built, $compiler failed; $consequence"
    fi
}
# build_all <directory> <compiler>
build_all() {
    out=$1
    compiler=$2
    build spg99_readthrough.c spg99_readthrough.so -fPIC -shared -fvisibility=hidden
    build spg99_punch.c spg99_punch.so -fPIE -pie -Wl,--wrap=__libc_start_main
}
found=
for cc in "${CC:-}" cc gcc clang; do
    if [ -z "$found" ] && [ -n "$cc" ] && command -v "$cc" >/dev/null 2>&1; then
        found=$cc
    fi
done
if [ -n "$found" ]; then
    build_all "$1/$own" "$found"
else
    echo "read-through: not built, no C compiler found; $consequence"
fi
! command -v "$cross" >/dev/null 2>&1 || build_all "$1/$other" "$cross"
