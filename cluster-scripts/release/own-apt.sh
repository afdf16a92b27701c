#!/bin/sh
# own-apt.sh DIR ARCHITECTURE ARGUMENT...: runs apt-get with this machine's sources, as if nothing
# were installed. Its lists and downloads are in DIR, so dpkg needs no foreign architecture.
set -e
dir=$1 architecture=$2
shift 2
mkdir -p "$dir/lists/partial" "$dir/archives/partial"
exec apt-get -y -qq -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture" \
  -o "Dir::State=$dir" -o Dir::State::status=/dev/null -o "Dir::Cache=$dir" \
  -o Dir::Cache::pkgcache=pkgcache.bin -o Acquire::Languages=none \
  -o Debug::NoLocking=true -o "APT::Sandbox::User=$(id -un)" "$@"
