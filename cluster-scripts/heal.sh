#!/usr/bin/env bash
# Reconnects an isolated member to its peers: heal.sh m2.
exec "$(dirname "$0")/cluster.sh" heal "$@"
