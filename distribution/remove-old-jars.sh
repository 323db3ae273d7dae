#!/bin/sh
# Removes the collected jars if a pom.xml has changed since the last build: remove-old-jars.sh <dist directory>.
# Maven only adds jars to that directory, so the launcher would otherwise load two versions of one jar.
set -eu
dist=$1
home=$(dirname -- "$0")/..

[ ! -f "$dist/emptied" ] || [ -n "$(find "$home/pom.xml" "$home"/*/pom.xml -newer "$dist/emptied")" ] || exit 0
rm -rf "${dist:?}/lib" "$dist/tools"
mkdir -p "$dist"
touch "$dist/emptied"
