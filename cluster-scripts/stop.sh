#!/usr/bin/env bash
# Stops all members.
exec "$(dirname "$0")/cluster.sh" stop "$@"
