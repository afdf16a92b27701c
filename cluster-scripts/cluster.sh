#!/usr/bin/env bash
# Runs `keelson cluster` on the cluster of launch.sh, or on --data-dir DIR: cluster.sh start m2.
root=$(cd "$(dirname "$0")/.." && pwd)
exec node "$root/dist/src/cli/main.js" cluster --data-dir "$root/data" "$@"
