#!/usr/bin/env bash
# Kills a member or node, and starts it again: restart.sh m2, or restart.sh node-1.
exec "$(dirname "$0")/cluster.sh" restart "$@"
