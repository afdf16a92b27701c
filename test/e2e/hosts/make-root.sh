#!/usr/bin/env bash
# make-root.sh SUITE DIR: installs that release of Debian in DIR, with the programs that a node uses.
set -euo pipefail
root=$2
. "$(dirname "$0")/bootstrap.sh"

bootstrap "$1"
in_apt satisfy --no-install-recommends "$(needs_of Depends)" "$(needs_of Recommends)"
# Nothing starts it but test/e2e/hosts/firewalld.test.ts.
in_apt install --no-install-recommends firewalld
