#!/bin/sh
# Makes a container image without Docker: build.sh <version> <time> <directory of the packages>. It is for machines like this one: the Java
# runtime is cut out of a JDK here, system programs and the libraries of all of them are copied.
set -eu
version=$1 time=$2 out=$(CDPATH='' cd -- "$3" && pwd -P)
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd -P)
case $(uname -m) in
    aarch64) architecture=arm64 ;;
    *) architecture=amd64 ;;
esac

jdk=''
for candidate in "${JAVA_HOME:-}" /usr/lib/jvm/*; do
    java=$(sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "$candidate/release" 2>/dev/null || true)
    [ -n "$jdk" ] || [ "${java:-0}" -lt 21 ] || [ ! -x "$candidate/bin/jlink" ] || jdk=$candidate
done
[ -n "$jdk" ] || { echo "image: not made, it needs a JDK 21 or newer in JAVA_HOME" >&2 && exit 1; }

# What Java's code asks for by name; java.se has a window system as well.
modules=java.base,java.compiler,java.instrument,java.logging,java.management,java.naming,java.net.http,java.security.jgss
modules=$modules,java.security.sasl,java.sql,java.transaction.xa,java.xml,jdk.crypto.ec,jdk.httpserver,jdk.management,jdk.naming.dns
modules=$modules,jdk.net,jdk.unsupported,jdk.zipfs

# What the launcher, the platform and initdb call, and what somebody needs who looks around.
programs='sh cat chmod cp cut date df dirname du env find flock grep head id ipcrm ls mkdir mktemp mv ps readlink renice rm sed setpriv setsid sleep tail tee'
programs="$programs bash basename gzip tr"

# As root, the training run starts PostgreSQL as another user, who may be unable to enter the directory of the packages.
work=$(mktemp -d /var/tmp/spg99-image.XXXXXX)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
umask 022
base=$work/base
mkdir -p "$base/usr/bin" "$base/usr/lib" "$base/usr/lib64" "$base/etc" "$base/tmp" "$base/run" "$base/proc" "$base/sys" "$base/dev" "$base/usr/lib/locale"
for directory in bin lib lib64; do
    ln -s "usr/$directory" "$base/$directory"
done

"$jdk/bin/jlink" --add-modules "$modules" --strip-debug --no-man-pages --no-header-files --generate-cds-archive --output "$base/usr/lib/jvm"
ln -s ../lib/jvm/bin/java "$base/usr/bin/java"
for program in $programs; do
    cp -L "$(command -v "$program")" "$base/usr/bin/$program"
done
for program in xz zstd; do
    ! command -v "$program" >/dev/null || cp -L "$(command -v "$program")" "$base/usr/bin/$program"
done

application=$work/application
home=$application/usr/lib/spg99
mkdir -p "$application/usr/bin" "$home/image"
tar xzf "$out/spg99-$version.tar.gz" --directory="$home" --strip-components=1 --exclude='*/docs' --exclude='*/kubernetes'
ln -s ../lib/spg99/spg99 "$application/usr/bin/spg99"
cp "$here/entrypoint" "$here/initialize" "$here/health" "$home/image"
chmod 755 "$home"/image/*

# The scripts of /docker-entrypoint-initdb.d need psql, which the bundled PostgreSQL lacks. Debian's /usr/bin/psql only
# chooses a version, so the newest real one is taken.
clients=''
for candidate in /usr/bin /usr/pgsql-*/bin /usr/lib/postgresql/[1-9][0-9]/bin; do
    ! ldd "$candidate/psql" >/dev/null 2>&1 || clients=$candidate
done
for program in psql pg_isready createdb createuser dropdb; do
    if [ -x "$home/postgres/conda-forge-17/bin/$program" ]; then
        ln -s "../lib/spg99/postgres/conda-forge-17/bin/$program" "$application/usr/bin/$program"
    elif [ -n "$clients" ]; then
        cp -L "$clients/$program" "$base/usr/bin/$program"
    else
        echo "image: without $program, as this machine has none (Debian: apt-get install postgresql-client)" >&2
    fi
done
# An older pg_dump refuses this server, so the image has only that of its own PostgreSQL.
for program in pg_dump pg_dumpall pg_restore; do
    [ ! -x "$home/postgres/conda-forge-17/bin/$program" ] ||
        ln -s "../lib/spg99/postgres/conda-forge-17/bin/$program" "$application/usr/bin/$program"
done

# libraries_of <file>...: of those that the system has
libraries_of() {
    ldd "$@" 2>/dev/null | sed -n 's/.*[[:space:]]\(\/[^ ]*\) (0x.*/\1/p' | grep -v "^$work" | sort -u
}
# PostgreSQL brings its own but for those of C and C++, and some are looked for when they are needed.
system=$(dirname "$(ldd /bin/sh | sed -n 's/.*=> \(.*\/libc\.so\.6\) .*/\1/p')")
for library in $(libraries_of "$base"/usr/bin/* "$base"/usr/lib/jvm/lib/*.so "$base"/usr/lib/jvm/lib/server/*.so) \
    "$system/libstdc++.so.6" "$system/libgcc_s.so.1" "$system/libm.so.6" "$system/libdl.so.2" "$system/librt.so.1" \
    "$system/libpthread.so.0" "$system/libresolv.so.2" "$system/libnss_files.so.2" "$system/libnss_dns.so.2"; do
    case $library in
        /usr/*) place=$base$library ;;
        *) place=$base/usr$library ;;
    esac
    mkdir -p "$(dirname "$place")"
    [ -e "$place" ] || cp -L "$library" "$place"
done
[ ! -d /usr/lib/locale/C.utf8 ] || cp -r /usr/lib/locale/C.utf8 "$base/usr/lib/locale/"

# The second name is for 'docker exec --user postgres'.
echo 'root:x:0:0::/:/bin/sh
spg99:x:10099:10099::/var/lib/spg99:/bin/sh
postgres:x:10099:10099::/var/lib/spg99:/bin/sh' >"$base/etc/passwd"
echo 'root:x:0:
spg99:x:10099:' >"$base/etc/group"
echo 'hosts: files dns' >"$base/etc/nsswitch.conf"

# One run of the platform unpacks PostgreSQL, creates the base image and records the loaded classes, so that no container
# has to. Java uses the record only while the jars have the same time as in this run.
find "$home" -name '*.jar' -exec touch -d "$time" {} +
java=$(sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "$jdk/release")
if [ "$java" -ge 25 ]; then
    record=-XX:AOTCacheOutput replay='-Xlog:aot=off -XX:AOTCache'
else
    record=-XX:ArchiveClassesAtExit replay=-XX:SharedArchiveFile
fi
mkdir "$home/prepared"
env -i PATH=/usr/bin:/bin HOME="$work" LC_ALL=C.UTF-8 SPG99_JAVA_HOME="$base/usr/lib/jvm" SPG99_TRAINING=off \
    SPG99_POSTGRES_BUILDS="$work/no-builds" \
    SPG99_JAVA_OPTS="-XX:TieredStopAtLevel=1 -Dspg99.prepared=$home/prepared $record=$home/prepared/classes.archive" \
    "$home/spg99" dev --data "$work/training" --http-port 0 --gateway-port 0 --train 3 >"$work/training.log" 2>&1 </dev/null ||
    { grep -v -e '://' -e Password "$work/training.log" | tail -n 20 >&2 && echo "image: not made, the training run has failed" >&2 && exit 1; }
chmod -R u=rwX,go=rX "$home/prepared"
echo "-Dspg99.prepared=/usr/lib/spg99/prepared -Xlog:cds=off $replay=/usr/lib/spg99/prepared/classes.archive" >"$home/prepared/replay"
# Java 25 looks for the jars at the paths of this run, and does not start without them. So a link keeps those paths valid.
# The launcher reads the options through the same link, and does without them if a mount hides it.
mkdir -p "$application$work"
chmod 1777 "$application/var/tmp"
ln -s / "$application$application"
ln -s "$home/prepared/replay" "$home/prepared/options"

data=$work/data
mkdir -p "$data/var/lib/spg99"
mkdir "$base/docker-entrypoint-initdb.d"

# layer <directory> <owner> <path in it>: prints its digest, which is its file's name as well
layer() {
    tar --create --directory="$1" --format=gnu --sort=name --mtime="$time" --owner="$2" --group="$2" --numeric-owner --file="$work/layer.tar" "$3"
    digest=$(sha256sum "$work/layer.tar" | cut -d ' ' -f 1)
    mv "$work/layer.tar" "$work/load/$digest.tar"
    echo "$digest"
}
mkdir "$work/load"
chmod 1777 "$base/tmp"
first=$(layer "$base" 0 .)
second=$(layer "$application" 0 .)
third=$(layer "$data" 10099 var/lib/spg99)

cat >"$work/load/config.json" <<END
{"architecture": "$architecture", "os": "linux", "created": "$time",
 "config": {"User": "10099:10099", "WorkingDir": "/var/lib/spg99",
  "Entrypoint": ["/usr/lib/spg99/image/entrypoint"], "Cmd": ["dev", "--gateway-port", "5432"],
  "Env": ["PATH=/usr/bin", "HOME=/var/lib/spg99", "LC_ALL=C.UTF-8", "SPG99_JAVA_HOME=/usr/lib/jvm", "SPG99_CACHE=/tmp/spg99",
   "SPG99_TRAINING=off", "PGHOST=127.0.0.1", "PGUSER=postgres", "PGPASSFILE=/tmp/pgpass"],
  "Healthcheck": {"Test": ["CMD", "/usr/lib/spg99/image/health"], "Interval": 5000000000, "Timeout": 5000000000, "Retries": 6,
   "StartPeriod": 300000000000, "StartInterval": 500000000},
  "Labels": {"org.opencontainers.image.title": "SPG99", "org.opencontainers.image.version": "$version",
   "org.opencontainers.image.description": "Serverless PostgreSQL on stock PostgreSQL 17",
   "org.opencontainers.image.revision": "$(echo "$version" | cut -d - -f 3)"},
  "Volumes": {"/var/lib/spg99": {}}, "StopSignal": "SIGTERM",
  "ExposedPorts": {"5432/tcp": {}, "6432/tcp": {}, "8080/tcp": {}, "8443/tcp": {}, "8558/tcp": {}, "17355/tcp": {}, "17356/tcp": {},
    "17357/tcp": {}}},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$first", "sha256:$second", "sha256:$third"]},
 "history": [{"created": "$time", "created_by": "Java, system"}, {"created": "$time", "created_by": "SPG99"},
  {"created": "$time", "created_by": "data"}]}
END
config=$(sha256sum "$work/load/config.json" | cut -d ' ' -f 1)
mv "$work/load/config.json" "$work/load/$config.json"
# The chart of a clone asks for the second tag, because it does not know the commit.
cat >"$work/load/manifest.json" <<END
[{"Config": "$config.json", "RepoTags": ["spg99:$version", "spg99:${version%%-*}", "spg99:latest"], "Layers": ["$first.tar", "$second.tar", "$third.tar"]}]
END
tar --create --directory="$work/load" --format=gnu --sort=name --mtime="$time" --owner=0 --group=0 --numeric-owner . |
    gzip --no-name --fast >"$out/spg99-$version-image-$architecture.tar.gz"
