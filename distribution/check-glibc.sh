#!/bin/sh
# Fails if a library or program needs a newer glibc than the Debian package declares: check-glibc.sh <file>...
# It reads the files as text, so it needs no tools for their architecture.
set -eu
declared=$(sed -n 's/^Depends: libc6 (>= 2\.\([0-9]*\)).*/\1/p' "$(dirname -- "$0")/debian/control")

status=0
for file; do
    # A name such as GLIBC_ABI_DT_RELR has no number, and is a feature of glibc 2.36 or later.
    newer=$(LC_ALL=C grep --text --only-matching --extended-regexp '([A-Za-z0-9_]+@+)?GLIBC_[A-Z0-9_.]+' "$file" | sort -u |
        awk -F 'GLIBC_' -v declared="$declared" 'split($2, number, ".") < 2 || number[2] > declared + 0 { printf " %s", $0 }')
    [ -n "$newer" ] || continue
    echo "packages: they declare glibc 2.$declared, but $file needs$newer. See postgres/src/main/c/spg99_glibc.h." >&2
    status=1
done
exit "$status"
