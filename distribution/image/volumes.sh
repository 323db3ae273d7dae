# shellcheck shell=bash disable=SC2154
# Finds the volume for the data. People mount it where the postgres image or an older SPG99 keeps its data.

stock_home=/var/lib/postgresql

# Sets pgdata, and volumes: the directories on a volume in which the postgres image could keep its data, the likeliest first.
find_volumes() {
    local directory lasting=() temporary=()
    pgdata=${PGDATA:+$(cd / && realpath --canonicalize-missing -- "$PGDATA")}
    if [[ -n $pgdata && $(mount_of "$pgdata") != @(/|"$own_volume") ]]; then
        volumes=("$pgdata")
        return
    fi
    for directory in "$stock_home"/{data,[0-9]*/*,[0-9]*} "$stock_home" "$stock_home"/data/*; do
        [[ -d $directory && $(mount_of "$directory") == "$directory" ]] || continue
        if outlasts_container "$directory"; then lasting+=("$directory"); else temporary+=("$directory"); fi
    done
    volumes=("${lasting[@]}" "${temporary[@]}")
}

# Prints each directory that has a platform, or what is left of one. The search goes below the volumes, because a volume
# may have moved between /var/lib/postgresql and its directories.
find_platforms() {
    local parts='.*/[.]?spg99/(spg99[.]json|secrets|objects)'
    {
        [ ${#volumes[@]} = 0 ] || find "${volumes[@]}" -maxdepth 4 -regextype posix-extended -regex "$parts" -printf '%h\n' || true
        find "$own_volume"/{.,}spg99 "$PWD/.spg99" -maxdepth 1 -regextype posix-extended -regex "$parts" -printf '%h\n'
    } 2>/dev/null | sort -u
}

refuse_stock_cluster() {
    local found=''
    [ -d "$1" ] || return 0
    [ -r "$1" ] || found=$1
    [ -n "$found" ] || found=$(find "$1" -mindepth 1 -maxdepth 3 \( -name lost+found -o -name '.?*' \) -prune -o \
        \( -name PG_VERSION -o -type d ! -readable \) -print -prune | sort | head -n 1)
    [ -n "$found" ] || return 0
    [ ! -d "$found" ] || fail "user $EUID cannot read $found, which may have the data of a PostgreSQL server. Mount an empty volume, or name its owner with --user."
    fail "$1 has the data of a stock PostgreSQL server. SPG99 cannot open it, and has changed nothing.
To import it, run the postgres image on that volume, and give SPG99 a new one. Then run this for each database:
  docker exec CONTAINER spg99 db import demo/NAME --from postgres://USER:PASSWORD@HOST/NAME"
}

# Sets data: the platform's directory.
choose_data() {
    local found last='' own=$own_volume/.spg99
    # The last start may have left a link to its data.
    [ ! -L "$own" ] || { last=$(readlink "$own") && rm "$own"; }
    find_volumes
    [ ! -e "$own.moved" ] || finish_move "${volumes[0]:-$stock_home/data}"
    mapfile -t found < <(find_platforms)
    [ ${#found[@]} -le 1 ] || fail "there is data of SPG99 in both ${found[0]} and ${found[1]}. Mount only the one that you want, or name its parent in PGDATA."
    data=${found[0]:-}
    if [ -z "$data" ]; then
        choose_new_data
        [[ -z $last || $last == "$data" ]] || warn "the last start had its data in $last. This one begins with empty data in $data."
    elif [[ ${#volumes[@]} -gt 0 && $data == "$own_volume"/* ]] && outlasts_container "${volumes[0]}" && ! outlasts_container "$data"; then
        move_data "${volumes[0]}"
    fi
    warn_of_unused_places
}

choose_new_data() {
    local directory as_user=()
    for directory in "${volumes[@]:-$own_volume}"; do refuse_stock_cluster "$directory"; done
    [ "$EUID" != 0 ] || as_user=("${as_spg99[@]}")
    if [ ${#volumes[@]} -gt 0 ] && { outlasts_container "${volumes[0]}" || ! outlasts_container "$own_volume"; }; then
        data=${volumes[0]}/spg99
    elif ! outlasts_container "$own_volume" && outlasts_container "$PWD" && "${as_user[@]}" test -w "$PWD"; then
        # 'spg99 dev' keeps its data in the working directory, and --workdir may name a volume.
        data=$PWD/.spg99
    else
        data=$own_volume/.spg99
    fi
}

warn_of_unused_places() {
    local other
    if [[ -n $pgdata && ${volumes[0]:-} != "$pgdata" ]]; then
        warn "PGDATA=$PGDATA is on no volume of its own, so the data is in $data."
    elif [[ ${#volumes[@]} -gt 0 && ${data%/*} != "${volumes[0]}" ]]; then
        warn "the data is in $data, and not in ${volumes[0]} itself."
    fi
    for other in "$(mount_of "$data")"/{.,}spg99; do
        [[ $other == "$data" || ! -f $other/spg99.json ]] || warn "the platform in $other is not used, because the data is in $data."
    done
    outlasts_container "$data" || for other in "$stock_home"/*/; do
        ! outlasts_container "$other" || warn "the volume at $other does not get the data, which ends with this container. Name it in PGDATA."
    done
}

# Release 0.3.0 ignored this volume, and Compose has handed its anonymous one to the new container. The data keeps its
# name, so that release finds it again if the volume is mounted at its own path.
move_data() {
    local status=0
    refuse_stock_cluster "$1"
    flock --fcntl --nonblock --conflict-exit-code 9 "$data/lock" true 2>/dev/null || status=$?
    [ "$status" != 9 ] || fail "another container runs on $data. Stop it first."
    echo "Moving the data from an anonymous volume to $1."
    { rm -rf "$1/.spg99.part" && mkdir -p "$1" && cp --archive "$data" "$1/.spg99.part" && sync --file-system "$1"; } ||
        fail "the data cannot be copied to $1."
    mv --no-target-directory "$data" "$own_volume/.spg99.moved"
    sync "$own_volume"
    finish_move "$1"
    data=$1/.spg99
}

# The copy is complete once the original has its new name, so a start after a kill continues here.
finish_move() {
    [ ! -e "$1/.spg99.part" ] || mv --no-target-directory "$1/.spg99.part" "$1/.spg99"
    [ -e "$1/.spg99" ] || fail "the last start has moved the data to a volume that is not mounted at $1. Mount it again."
    sync "$1"
    rm -rf "$own_volume/.spg99.moved"
}

# Root gives these directories to the platform's user. Some file systems refuse that and need none, so a failure is left
# to the start, which names the directory that it cannot write.
hand_over() {
    local directory
    for directory; do
        mkdir -p "$directory" || continue
        "${as_spg99[@]}" test -w "$directory" || chown spg99:spg99 "$directory" || true
    done 2>/dev/null
}

# The same for a directory that only the platform uses, and for the parents that it must pass. Those above PGDATA are
# the user's own.
hand_over_tree() {
    local name parent=''
    mkdir -p "$1" && [ "$(stat --format=%U "$1")" = spg99 ] || chown --recursive spg99:spg99 "$1" || true
    while read -r -d / name; do
        parent+=$name/
        [[ $pgdata == "$parent"?* ]] || "${as_spg99[@]}" test -x "$parent" || chown spg99:spg99 "$parent" || true
    done <<<"$1"
} 2>/dev/null
