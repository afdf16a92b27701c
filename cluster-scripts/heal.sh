#!/usr/bin/env bash
# Reconnects an isolated member or node: heal.sh m2, or heal.sh node-1.
exec "$(dirname "$0")/cluster.sh" heal "$@"
