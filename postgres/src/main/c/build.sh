#!/bin/sh
# Builds each C file of a module: sh build.sh <source directory> <output directory>
# The C files in a directory that has the name of such a file are linked with it.
#
# It builds for this machine, and for the other architecture if there is a cross compiler. It fails without a C
# compiler for this machine, because SPG99 does not run without the libraries.
set -eu
if [ $# -ne 2 ]; then
    echo "usage: sh build.sh <source directory> <output directory>" >&2
    exit 2
fi
here=$(dirname "$0")
sources=$1
output=$2

# The major versions of PostgreSQL. Each has a header spg99_postgres_<version>.h. The libraries of the first one go to
# <output directory>/<architecture>, together with the programs. Those of each other one go to a subdirectory <version>.
versions="17 18"
first_version=${versions%% *}

# Before glibc 2.34, dlsym is in this library. A newer linker would leave it out, because it is empty there.
libdl="-Wl,--no-as-needed -l:libdl.so.2"

# describe <name>: sets the options of one file.
describe() {
    options="-std=c11 -fPIC -shared -fvisibility=hidden"
    libraries=
    kind=library
    case $1 in
        spg99_guard | spg99_cpu | spg99_ctype | spg99_lz4 | spg99_errors | spg99_latency) ;;
        spg99_read_only | spg99_statistics | spg99_upgrade | spg99_socket | spg99_interrupt) ;;
        spg99_databases | spg99_notable | spg99_preload | spg99_slots | spg99_age)
            options="$options -D_GNU_SOURCE"
            ;;
        spg99_owner | spg99_limits | spg99_readthrough)
            options="$options -D_GNU_SOURCE"
            libraries=$libdl
            ;;
        spg99_memory)
            # The compiler must not turn the library's own malloc into calls of it.
            options="$options -fno-builtin"
            ;;
        spg99_session) options="-std=gnu11 -fPIC -shared -fvisibility=hidden" ;;
        spg99_confine)
            kind=program
            options="-std=c11 -fPIE -pie -Wl,--wrap=__libc_start_main"
            ;;
        spg99_punch)
            kind=program
            options="-std=c11 -fPIE -pie -Wl,--wrap=__libc_start_main"
            libraries=$libdl
            ;;
        *)
            echo "build.sh has no options for $sources/$1.c" >&2
            exit 1
            ;;
    esac
}

# find_compiler <command>...: prints the first that is installed together with the headers of its C library.
find_compiler() {
    for candidate in "$@"; do
        if echo '#include <stdio.h>' | "$candidate" -E - >/dev/null 2>&1; then
            echo "$candidate"
            return
        fi
    done
}

# fortify_level <compiler>: prints the highest level of glibc's checks of buffer sizes that the compiler supports.
fortify_level() {
    if echo '#include <stdio.h>' | "$1" -O2 -Werror -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3 -E - >/dev/null 2>&1; then
        echo 3
    else
        echo 2
    fi
}

# compile <compiler> <source> <output> <version>: uses what describe and build_all have set.
compile() {
    compiler=$1
    parts=${2%.c}
    set -- -DSPG99_VERSION_HEADER="\"spg99_postgres_$4.h\"" -o "$3" "$2"
    [ ! -d "$parts" ] || set -- "$@" "$parts"/*.c
    # With "-z now", the postmaster looks up all symbols once. Otherwise each of its children looks up those that it calls.
    # shellcheck disable=SC2086 # options are words
    "$compiler" -O2 -Wall -Wextra -Werror -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE="$fortify" $options \
        -I "$here" -include spg99_glibc.h -Wl,-z,now "$@" $libraries
}

# build_version <directory> <compiler> <version>
build_version() {
    for source in "$sources"/*.c; do
        name=$(basename "$source" .c)
        target=$1/$name.so
        describe "$name"
        [ "$kind" = library ] || [ "$3" = "$first_version" ] || continue
        if [ -f "$target" ] &&
            [ -z "$(find "$sources/$name"* "$0" -newer "$target")" ] &&
            [ -z "$(find "$here" "$sources" -name '*.h' -newer "$target")" ]; then
            continue
        fi
        mkdir -p "$1"
        # The file gets its name only when it is complete, so that an interrupted build is repeated.
        if ! compile "$2" "$source" "$target.new" "$3"; then
            rm -f "$target.new"
            echo "$name: $2 failed on $source for PostgreSQL $3" >&2
            exit 1
        fi
        mv "$target.new" "$target"
    done
}

# build_all <directory> <compiler>: builds all versions at the same time.
build_all() {
    fortify=$(fortify_level "$2")
    builds=
    for version in $versions; do
        directory=$1
        [ "$version" = "$first_version" ] || directory=$1/$version
        build_version "$directory" "$2" "$version" &
        builds="$builds $!"
    done
    status=0
    for build in $builds; do
        wait "$build" || status=1
    done
    return "$status"
}

# The launcher shows only those lines of a failed build that begin as the errors of Maven do.
platform=$(uname -s)-$(uname -m)
case $platform in
    Linux-x86_64) own=amd64 other=arm64v8 cross=aarch64-linux-gnu-gcc ;;
    Linux-aarch64) own=arm64v8 other=amd64 cross=x86_64-linux-gnu-gcc ;;
    *)
        echo "[ERROR] SPG99 builds only on Linux for x86-64 or arm64, and this is $platform." \
            "Build the container instead: docker build --tag spg99 ." >&2
        exit 1
        ;;
esac

native=$(find_compiler ${CC:+"$CC"} cc gcc clang)
if [ -z "$native" ]; then
    echo "[ERROR] SPG99 needs a C compiler and the headers of glibc, and this machine lacks them." \
        "Install them (Debian: apt-get install gcc libc6-dev), or name the compiler in CC, and build again." >&2
    exit 1
fi
build_all "$output/$own" "$native"
cross=$(find_compiler "$cross")
[ -z "$cross" ] || build_all "$output/$other" "$cross"
