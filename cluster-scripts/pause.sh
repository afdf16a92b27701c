#!/usr/bin/env bash
# Suspends a member (SIGSTOP): pause.sh m2, or pause.sh leader.
exec "$(dirname "$0")/cluster.sh" pause "$@"
