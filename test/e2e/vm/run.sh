#!/usr/bin/env bash
# Builds the checkout and a test's virtual machines, and runs that test. README.md describes each.
cd "$(dirname "$0")/../../.." || exit 1
case ${1-} in
  life-cycle | kernel | machines | tutorial) tools=vm script=$1 ;;
  pair) tools=vm-pair script=pair/main ;;
  arm64) tools=vm-arm64 script=arm64/first-pod ;;
  *) echo "usage: $0 life-cycle | kernel | machines | tutorial | arm64 | pair [ARGUMENT...]" >&2; exit 2 ;;
esac
node cluster-scripts/build/setup.mjs && bash .ci/tools $tools || exit
if [[ $1 == life-cycle ]]; then
  PATH=$PWD/.cache/containerd-2:$PATH node test/runner/main.ts machines/registries || exit
fi
exec node "test/e2e/vm/$script.ts" "${@:2}"
