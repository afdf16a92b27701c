#!/usr/bin/env bash
# Kills the leader (SIGKILL). Restart it with: cluster.sh start.
exec "$(dirname "$0")/cluster.sh" kill-leader "$@"
