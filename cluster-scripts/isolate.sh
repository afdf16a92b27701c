#!/usr/bin/env bash
# Cuts a member off from its peers, or a node from everything: isolate.sh m2, leader or node-1.
exec "$(dirname "$0")/cluster.sh" isolate "$@"
