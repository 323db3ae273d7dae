# shellcheck shell=bash disable=SC2154
# Finds the volume for the data. People mount it where the postgres image or an older SPG99 keeps its data.

stock_home=/var/lib/postgresql

# Prints the mount point that has, or will have, this directory.
mount_of() {
    local directory=$1
    until [ -e "$directory" ]; do directory=$(dirname "$directory"); done
    findmnt --noheadings --first-only --output TARGET --target "$directory"
}

# Docker gives a volume without a name 64 digits, and 'docker compose down' abandons it.
is_anonymous() {
    [[ $(findmnt --noheadings --output FSROOT --mountpoint "$1") =~ /[0-9a-f]{64}/_data$ ]]
}

# Sets volumes: the directories on a volume in which the postgres image could keep its data, the likeliest first.
find_volumes() {
    local directory mount
    volumes=()
    if [ -n "${PGDATA:-}" ]; then
        directory=$(cd / && realpath --canonicalize-missing -- "$PGDATA")
        mount=$(mount_of "$directory")
        [[ $mount == / || $mount == "$own_volume" ]] || { volumes=("$directory") && return; }
    fi
    for directory in "$stock_home"/{data,[0-9]*/*,[0-9]*} "$stock_home" "$stock_home"/data/*; do
        [[ ! -d $directory || $(mount_of "$directory") != "$directory" ]] || volumes+=("$directory")
    done
}

refuse_stock_cluster() {
    local found
    [ -d "$1" ] || return 0
    found=$(find "$1" -maxdepth 3 \( -name lost+found -o -name '.?*' \) -prune -o \
        \( -name PG_VERSION -o -type d ! -readable \) -print -prune | sort | head -n 1)
    [ -n "$found" ] || return 0
    [ ! -d "$found" ] || fail "user $EUID cannot read $found, which may have the data of a PostgreSQL server. Mount an empty volume, or name its owner with --user."
    fail "$1 has the data of a stock PostgreSQL server. SPG99 cannot open it, and has changed nothing.
To import it, run the postgres image on that volume, and give SPG99 a new one. Then run this for each database:
  docker exec CONTAINER spg99 db import demo/NAME --from postgres://USER:PASSWORD@HOST/NAME"
}

# Sets data: the platform's directory.
choose_data() {
    local found directory own=$own_volume/.spg99
    # The last start may have left a link to its data.
    [ ! -L "$own" ] || rm "$own"
    find_volumes
    # The search also finds the data after its volume has moved between /var/lib/postgresql and the directories below.
    mapfile -t found < <(
        [ ${#volumes[@]} = 0 ] || find "${volumes[@]}" -maxdepth 4 -path '*spg99/spg99.json' -printf '%h\n' 2>/dev/null | sort -u
        find "$own" "$own_volume/spg99" -maxdepth 1 -name spg99.json -printf '%h\n' 2>/dev/null
    )
    [ ${#found[@]} -le 1 ] || fail "there is data of SPG99 in both ${found[0]} and ${found[1]}. Mount only the one that you want."
    data=${found[0]:-}
    if [ -z "$data" ]; then
        data=$own
        for directory in "${volumes[@]:-$own_volume}"; do refuse_stock_cluster "$directory"; done
        [ ${#volumes[@]} = 0 ] || data=${volumes[0]}/spg99
    elif [[ ${#volumes[@]} -gt 0 && $data == "$own_volume"/* ]]; then
        if is_anonymous "$own_volume"; then
            move_data "${volumes[0]}"
        else
            warn "the data stays in the volume at $own_volume, and ${volumes[0]} is not used."
        fi
    fi
    [[ -z ${PGDATA:-} || ${volumes[0]:-} == "$(cd / && realpath --canonicalize-missing -- "$PGDATA")" ]] ||
        warn "PGDATA=$PGDATA is on no volume of its own, so the data is in $data."
}

# Release 0.3.0 ignored this volume, and Compose has handed its anonymous one to the new container.
move_data() {
    refuse_stock_cluster "$1"
    echo "Moving the data from an anonymous volume to $1."
    rm -rf "$1/.spg99.part"
    mkdir -p "$1"
    cp --archive "$data" "$1/.spg99.part"
    sync --file-system "$1"
    mv --no-target-directory "$1/.spg99.part" "$1/spg99"
    sync "$1"
    rm -rf "$data"
    data=$1/spg99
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

# The same for a directory that only the platform uses, and for the parents that it must pass.
hand_over_tree() {
    local name parent=''
    mkdir -p "$1" && [ "$(stat --format=%U "$1")" = spg99 ] || chown --recursive spg99:spg99 "$1" || true
    while read -r -d / name; do
        parent+=$name/
        "${as_spg99[@]}" test -x "$parent" || chown spg99:spg99 "$parent" || true
    done <<<"$1"
} 2>/dev/null
