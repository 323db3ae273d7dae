# shellcheck shell=bash disable=SC2034
# What the scripts of the image share.

own_volume=/var/lib/spg99
sockets=/run/postgresql

fail() {
    echo "spg99: $*" >&2
    exit 1
}

warn() {
    echo "Warning: $*" >&2
}

require_readable_scripts() {
    local scripts=/docker-entrypoint-initdb.d
    [[ -d $scripts && -r $scripts && -x $scripts ]] || fail "$scripts must be a directory that user $EUID can read."
}

as_spg99=(setpriv --reuid=spg99 --regid=spg99 --clear-groups)

# become_spg99 <command>...
become_spg99() {
    "${as_spg99[@]}" true 2>/dev/null ||
        fail "the container lacks the capabilities SETUID and SETGID, so it cannot give up root. Add them, or use --user 10099."
    exec "${as_spg99[@]}" "$@"
}
