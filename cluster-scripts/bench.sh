#!/usr/bin/env bash
# `npm run bench`
cd "$(dirname "$0")/.." || exit 1
node cluster-scripts/build/setup.mjs --warm && exec node test/bench/main.ts "$@"
