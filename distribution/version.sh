#!/bin/sh
# Writes the version of this source tree, such as 0.2.0-20261229044644-1861017e: version.sh <release> <file>.
# The commit's time in UTC makes versions rise. A count of commits would not, because a shallow clone cannot count them.
# The parts are joined by hyphens, because an image tag allows no plus sign and Pekko allows no further dot.
set -eu
release=$1 file=$2
home=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd -P)

# shellcheck disable=SC2016 # 'git archive' replaces this text, as .gitattributes asks it to.
commit='$Format:%ct %H$'
modified=''
# Without the first condition, Git would describe another repository that contains this tree.
if [ -e "$home/.git" ] && head=$(git -C "$home" log -1 --no-show-signature --format='%ct %H'); then
    commit=$head
    [ -z "$(git -C "$home" --no-optional-locks status --porcelain --untracked-files=no)" ] || modified=-modified
fi

case $commit in
    [0-9]*) version=$(printf '%s-%s-%.8s%s' "$release" "$(date -u -d "@${commit% *}" +%Y%m%d%H%M%S)" "${commit#* }" "$modified") ;;
    *) version=$release-19700101000000-unknown ;;
esac

# An unchanged file keeps its time, so that its jar and the packages are not made again.
[ "$(cat "$file" 2>/dev/null)" != "$version" ] || exit 0
mkdir -p "$(dirname -- "$file")"
echo "$version" >"$file"
