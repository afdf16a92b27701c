#!/usr/bin/env bash
# Kills a member or node (SIGKILL): kill.sh m2, kill.sh node-1, or kill.sh node-1 --service agent.
exec "$(dirname "$0")/cluster.sh" kill "$@"
