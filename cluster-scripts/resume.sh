#!/usr/bin/env bash
# Resumes a suspended member or node (SIGCONT): resume.sh m2, or resume.sh node-1.
exec "$(dirname "$0")/cluster.sh" resume "$@"
