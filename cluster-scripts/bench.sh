#!/usr/bin/env bash
# `npm run bench`. It measures on the Node that the release contains, where that can be installed.
cd "$(dirname "$0")/.." || exit 1
if [[ $(node --version) != v26.* && -z ${BENCH_ANY_NODE-} ]]; then
  bash .ci/on-node 26 true && exec bash .ci/on-node 26 bash cluster-scripts/bench.sh "$@"
  echo "measuring on Node $(node --version), although the release contains Node 26" >&2
fi
node cluster-scripts/build/setup.mjs --warm && exec node dist/test/bench/main.js "$@"
