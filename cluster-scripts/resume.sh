#!/usr/bin/env bash
# Resumes a suspended member (SIGCONT): resume.sh m2.
exec "$(dirname "$0")/cluster.sh" resume "$@"
