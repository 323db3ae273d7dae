#!/bin/sh
# Builds the Dockerfile around the archive that Maven has made: build.sh <version> <time> <directory of the packages> [plain].
# With "plain", the result is not compressed.
# SPG99_IMAGE_BUILDER chooses docker, podman or buildah. SPG99_IMAGE_BASE names another image of Debian 13, or a tar file
# with its root.
set -eu
version=$1 time=$2 form=${4:-} out=$(CDPATH='' cd -- "$3" && pwd -P)
home=$(CDPATH='' cd -- "$(dirname -- "$0")/../.." && pwd -P)
base=${SPG99_IMAGE_BASE:-} builder=${SPG99_IMAGE_BUILDER:-}
case $(uname -m) in
    aarch64) architecture=arm64 ;;
    *) architecture=amd64 ;;
esac

fail() {
    echo "image: not made, $1" >&2
    exit 1
}

[ "$(uname -s)" = Linux ] || fail "because only Linux can build the C libraries. Run 'docker build --tag spg99 .' instead."
for candidate in docker podman buildah; do
    [ -n "$builder" ] || ! "$candidate" info >/dev/null 2>&1 || builder=$candidate
done
[ -n "$builder" ] || fail "because it needs a running Docker, Podman or Buildah (Debian: apt-get install buildah)."
# The format OCI has no health check.
export BUILDAH_FORMAT=docker

work=$(mktemp -d "$out/image.XXXXXX")
trap 'rm -rf "$work"' EXIT
umask 022
mkdir "$work/spg99" "$work/base"
if [ -f "$base" ]; then
    cp "$base" "$work/base/root.tar"
    printf 'FROM scratch\nADD root.tar /\n' >"$work/base/Dockerfile"
    base=localhost/spg99-base
    "$builder" build --tag "$base" "$work/base"
fi
tar xzf "$out/spg99-$version.tar.gz" --directory="$work/spg99" --strip-components=1

# The build then needs no image with micromamba, and uses this machine's mirror and cache.
postgres=''
if command -v micromamba >/dev/null; then
    postgres=$work/added
    sh "$home/distribution/postgres.sh" "$postgres/postgres" 18 /usr/lib/spg99/postgres/conda-forge-18
fi

# Podman and Buildah would put localhost/ before a short name. The chart of a clone asks for the second tag, because it
# does not know the commit.
name=docker.io/library/spg99
set -- "$name:$version" "$name:${version%%-*}" "$name:latest"
"$builder" build --build-context "build=$work" ${postgres:+--build-context "postgres-18=$postgres"} \
    ${base:+--build-arg "BASE=$base"} --tag "$1" --tag "$2" --tag "$3" \
    --label "org.opencontainers.image.version=$version" --label "org.opencontainers.image.created=$time" \
    --label "org.opencontainers.image.revision=$(echo "$version" | cut -d - -f 3)" "$home"
if [ "$builder" = buildah ]; then
    # Buildah writes only one tag. The later of two files in an archive counts.
    buildah push --quiet "$1" "docker-archive:$work/image.tar:$1"
    tar --extract --to-stdout --file="$work/image.tar" manifest.json | sed "s|\"$1\"|&,\"$2\",\"$3\"|" >"$work/manifest.json"
    tar --append --file="$work/image.tar" --directory="$work" manifest.json
else
    "$builder" save --output "$work/image.tar" "$@"
fi
file=$work/spg99-$version-image-$architecture.tar
mv "$work/image.tar" "$file"
[ "$form" = plain ] || gzip --no-name --fast "$file"
mv "$file"* "$out"
