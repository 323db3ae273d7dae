#!/bin/sh
# Builds each C file of a module: sh build.sh <source directory> <output directory>
# The C files in a directory that has the name of such a file are linked with it.
#
# It builds for this machine, and for the other architecture if there is a cross compiler. Without a C compiler it says
# what is lost and succeeds, because SPG99 runs without the libraries. A compile error fails the build.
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

# describe <name>: sets the options of one file, and what is lost without it.
describe() {
    options="-std=c11 -fPIC -shared -fvisibility=hidden"
    libraries=
    kind=library
    case $1 in
        spg99_guard) loss="commits that are cancelled while they wait for the quorum are unprotected" ;;
        spg99_owner)
            options="$options -D_GNU_SOURCE"
            libraries=$libdl
            loss="owners have no event triggers or subscriptions, their roles no logins, and unlogged tables lose rows"
            ;;
        spg99_cpu) loss="only a cgroup limits the CPU time of a database" ;;
        spg99_ctype) loss="databases that older base images made keep the LC_CTYPE C" ;;
        spg99_databases)
            options="$options -D_GNU_SOURCE"
            loss="SQL cannot create, list or drop databases"
            ;;
        spg99_lz4) loss="a server without lz4 refuses COMPRESSION lz4" ;;
        spg99_errors) loss="the log of a database shows no statement beside an error" ;;
        spg99_latency) loss="commits are not measured" ;;
        spg99_limits)
            options="$options -D_GNU_SOURCE"
            libraries=$libdl
            loss="the limits of a database on its size and its WAL rate have no effect"
            ;;
        spg99_memory)
            # The compiler must not turn the library's own malloc into calls of it.
            options="$options -fno-builtin"
            loss="only a cgroup limits the memory of a database"
            ;;
        spg99_notable)
            options="$options -D_GNU_SOURCE"
            loss="the history of a database lists no notable commits"
            ;;
        spg99_preload)
            options="$options -D_GNU_SOURCE"
            loss="a database with preload_libraries does not start"
            ;;
        spg99_read_only) loss="sessions that need an enforced read-only mode are refused" ;;
        spg99_slots)
            options="$options -D_GNU_SOURCE"
            loss="a database with logical replication does not start"
            ;;
        spg99_statistics) loss="pg_stat_statements keeps texts of any length" ;;
        spg99_age)
            options="$options -D_GNU_SOURCE"
            loss="spg99 bench age does not run"
            ;;
        spg99_upgrade) loss="major upgrades are refused" ;;
        spg99_session)
            options="-std=gnu11 -fPIC -shared -fvisibility=hidden"
            loss="sessions are asked after each transaction"
            ;;
        spg99_readthrough)
            options="$options -D_GNU_SOURCE"
            libraries=$libdl
            loss="everything is fetched before PostgreSQL starts"
            ;;
        spg99_socket) loss="the Unix sockets of servers check only the system user" ;;
        spg99_confine)
            kind=program
            options="-std=c11 -fPIE -pie -Wl,--wrap=__libc_start_main"
            loss="servers are not confined to their own files"
            ;;
        spg99_punch)
            kind=program
            options="-std=c11 -fPIE -pie -Wl,--wrap=__libc_start_main"
            libraries=$libdl
            loss="nothing is evicted from a compute's disk"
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
    # shellcheck disable=SC2086 # options are words
    "$compiler" -O2 -Wall -Wextra -Werror -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE="$fortify" $options \
        -I "$here" -include spg99_glibc.h "$@" $libraries
}

# build_version <directory> <compiler, or nothing> <why there is no compiler> <version>
build_version() {
    for source in "$sources"/*.c; do
        name=$(basename "$source" .c)
        target=$1/$name.so
        describe "$name"
        [ "$kind" = library ] || [ "$4" = "$first_version" ] || continue
        if [ -f "$target" ] &&
            [ -z "$(find "$sources/$name"* "$0" -newer "$target")" ] &&
            [ -z "$(find "$here" "$sources" -name '*.h' -newer "$target")" ]; then
            continue
        fi
        if [ -z "$2" ]; then
            [ "$4" != "$first_version" ] || echo "$name: not built, $3; $loss"
            continue
        fi
        mkdir -p "$1"
        # The file gets its name only when it is complete, so that an interrupted build is repeated.
        if ! compile "$2" "$source" "$target.new" "$4"; then
            rm -f "$target.new"
            echo "$name: $2 failed on $source for PostgreSQL $4" >&2
            exit 1
        fi
        mv "$target.new" "$target"
    done
}

# build_all <directory> <compiler, or nothing> <why there is no compiler>: builds all versions at the same time.
build_all() {
    [ -z "$2" ] || fortify=$(fortify_level "$2")
    builds=
    for version in $versions; do
        directory=$1
        [ "$version" = "$first_version" ] || directory=$1/$version
        build_version "$directory" "$2" "$3" "$version" &
        builds="$builds $!"
    done
    status=0
    for build in $builds; do
        wait "$build" || status=1
    done
    return "$status"
}

platform=$(uname -s)-$(uname -m)
case $platform in
    Linux-x86_64) own=amd64 other=arm64v8 cross=aarch64-linux-gnu-gcc ;;
    Linux-aarch64) own=arm64v8 other=amd64 cross=x86_64-linux-gnu-gcc ;;
    *)
        build_all "$output" "" "unsupported platform $platform"
        exit 0
        ;;
esac

build_all "$output/$own" "$(find_compiler ${CC:+"$CC"} cc gcc clang)" "no C compiler found"
cross=$(find_compiler "$cross")
[ -z "$cross" ] || build_all "$output/$other" "$cross" ""
