#!/usr/bin/env bash
# Suspends a member or node (SIGSTOP): pause.sh m2, leader or node-1.
exec "$(dirname "$0")/cluster.sh" pause "$@"
