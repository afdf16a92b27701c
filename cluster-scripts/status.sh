#!/usr/bin/env bash
# Shows each member's process and status.
exec "$(dirname "$0")/cluster.sh" status --output table "$@"
