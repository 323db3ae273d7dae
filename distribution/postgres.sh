#!/bin/sh
# Makes a PostgreSQL build for the full packages or the image: postgres.sh <work directory> <major version> [destination].
# The result is <work directory>/build, with the licences of all its conda packages. It is for the architecture of this
# machine. Its libraries look for their certificates and terminal descriptions in the destination.
set -eu
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd -P)
packages=$here/../server/src/main/resources/io/spg99/server/builds/packages.txt
work=$1 server=postgresql=$2 destination=${3:-}
environment=$work/environment
build=$work/build

fail() {
    echo "packages: $1" >&2
    exit 1
}

[ ! -d "$build" ] || [ -n "$(find "$packages" "$here/postgres.sh" -newer "$build")" ] || exit 0
command -v micromamba >/dev/null || fail "the full build needs micromamba on the PATH"
rm -rf "$work"
mkdir -p "$work"
# shellcheck disable=SC2046 # packages are words
micromamba create --yes --quiet --prefix "$environment" ${destination:+--relocate-prefix "$destination"} \
    --override-channels --channel conda-forge "$server" $(cat "$packages") >/dev/null

# field <name> <file>: a text of a package's record
field() {
    sed -n "s/^ *\"$1\": \"\\(.*\\)\",\\{0,1\\}\$/\\1/p" "$2" | head -n 1
}

mkdir "$environment/licenses"
for record in "$environment"/conda-meta/*.json; do
    package=$(basename "$record" .json)
    unpacked=$(field extracted_package_dir "$record")
    [ -d "$unpacked/info" ] || fail "micromamba's cache lacks $package, which has its licence"
    printf '%s: %s\n' "$package" "$(field license "$record")" >>"$environment/licenses/PACKAGES.txt"
    [ ! -d "$unpacked/info/licenses" ] || cp -R "$unpacked/info/licenses" "$environment/licenses/$package"
done

# The records have paths of this machine. Their directory stays, because the platform knows conda's builds by it.
rm -rf "$environment"/conda-meta/* "$environment/include" "$environment/man" "$environment/share/doc" \
    "$environment/share/man" "$environment/lib/pkgconfig" "$environment"/lib/*.a
echo "$server" | cat - "$packages" >"$environment/conda-meta/pinned"
mv "$environment" "$build"
touch "$build"
