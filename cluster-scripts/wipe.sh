#!/usr/bin/env bash
# Deletes the data, logs and cluster.json of a stopped cluster.
exec "$(dirname "$0")/cluster.sh" wipe "$@"
