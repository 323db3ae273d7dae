# shellcheck shell=bash disable=SC2034
# What the scripts of the image share.

own_volume=/var/lib/spg99
sockets=/run/postgresql

# Prints the mount point that has, or will have, this directory.
mount_of() {
    local directory=$1
    until [ -e "$directory" ]; do directory=$(dirname "$directory"); done
    findmnt --noheadings --first-only --output TARGET --target "$directory"
}

# Whether a directory survives 'docker compose down'. A volume without a name has 64 digits, and is abandoned then.
outlasts_container() {
    local mount
    mount=$(mount_of "$1")
    [[ $mount != / && ! $(findmnt --noheadings --raw --output FSTYPE,FSROOT --mountpoint "$mount") =~ (/[0-9a-f]{64}/_data|^tmpfs /)$ ]]
}

fail() {
    echo "spg99: $*" >&2
    [[ ! -f $own_volume/.spg99/spg99.json || -L $own_volume/.spg99 ]] || outlasts_container "$own_volume" ||
        echo "The data is in an anonymous volume. 'docker compose up' keeps that, but 'docker compose down' loses it." >&2
    exit 1
}

warn() {
    echo "Warning: $*" >&2
}

require_readable_scripts() {
    local scripts=/docker-entrypoint-initdb.d
    [[ -d $scripts && -r $scripts && -x $scripts ]] || fail "$scripts must be a directory that user $EUID can read."
}

# The groups of --group-add stay, but not that of root.
kept_groups=10099
for group in "${GROUPS[@]}"; do [ "$group" = 0 ] || kept_groups+=,$group; done
as_spg99=(setpriv --reuid=spg99 --regid=spg99 "--groups=$kept_groups")

# become_spg99 <command>...
become_spg99() {
    "${as_spg99[@]}" true 2>/dev/null ||
        fail "the container lacks the capabilities SETUID and SETGID, so it cannot give up root. Add them, or use --user 10099."
    exec "${as_spg99[@]}" "$@"
}
