// Edits what containerd asks of runc. containerd writes a spec as one line, in a fixed order.
import { quote } from '../../../base/index.ts'
import type { UserNamespaceIdMapping } from '../../../os/isolation/namespaces.ts'

/** With a single id, runc must not be asked for other groups, nor for the pause image's user. */
const SINGLE_ID = [
  's/,"gid=5"//',
  's/,"additionalGids":\\[[0-9,]*\\]//',
  '/cri.container-type":"sandbox"/s/"uid":[0-9]*,"gid":[0-9]*/"uid":0,"gid":0/',
]

/**
 * runc does without a cgroup only if the spec names none and sets no limit. containerd has had no
 * setting for that since 2.0.
 */
const NO_CGROUPS = ['s/"resources":{.*},"cgroupsPath":"[^"]*",//']

/** The shell script that stands in for runc on a machine. Undefined if none is needed. */
export function runcWrapper(ids: UserNamespaceIdMapping, hasCgroups: boolean): string | undefined {
  const edits = [...(ids === 'single' ? SINGLE_ID : []), ...(hasCgroups ? [] : NO_CGROUPS)]
  if (edits.length === 0) return undefined
  return `#!/bin/sh
previous= spec=
for word; do
  case $previous in --bundle) spec=$word/config.json ;; --process) spec=$word ;; esac
  previous=$word
done
[ ! -f "$spec" ] || sed -i ${edits.map((edit) => `-e ${quote(edit)}`).join(' ')} "$spec"
exec runc "$@"
`
}
