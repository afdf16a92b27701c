// `keelson takeover check -f`: applies a folder's manifests to a simulated cluster that is like
// k3s.
import { statSync } from 'node:fs'
import { counted, listText } from '../../../base/index.ts'
import { rehearse, type PlanUnappliedManifest } from '../../../kube/insight/plan/index.ts'
import { builtInKinds, groupVersion } from '../../../kube/api/kinds.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import { judgeWorkloads } from '../check-objects.ts'
import { emptyCluster, NODES } from './empty-cluster.ts'
import { freeFromOutside, identityOf } from './outside.ts'
import { readFolder } from './read-folder.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'
import { notChecked } from '../../../base/health/finding.ts'

/** With these codes, `why` misses an object that the user's cluster may well have. */
const OUTSIDE =
  /^(Claim|ConfigMap|IngressClass|Right|(Cluster)?Role|Secret|Service(Account)?|Volume)Missing$/

export async function checkManifests(dir: string): Promise<readonly HealthFinding[]> {
  if (!statSync(dir, { throwIfNoEntry: false })?.isDirectory())
    throw new Error(`${dir} is not a folder`)
  const { manifests: all, charts, unread } = await readFolder(dir)
  if (all.length === 0) throw new Error(`${dir} has no objects`)
  const identities = all.map((one) => `${groupVersion(one.apiVersion).group} ${identityOf(one)}`)
  const firsts = all.filter((_, at) => identities.indexOf(identities[at] ?? '') === at)
  const repeated = all.filter((one) => !firsts.includes(one)).map(identityOf)
  const { manifests, needs } = freeFromOutside(firsts)
  const empty = emptyCluster()
  const after = await rehearse(empty, { apply: manifests })
  const findings = after.findings.filter(({ code }) => !OUTSIDE.test(code))
  const accepted = counted(manifests.length - after.unapplied.length, 'object')
  const left = (names: readonly string[], cause: string, what: string): readonly HealthFinding[] =>
    names.length > 0
      ? [notChecked('manifests', cause, `${what}: ${listText([...new Set(names)])}.`)]
      : []
  return [
    verdictsOf('manifests').ok(
      `Keelson accepts ${accepted} on a simulated cluster of ${NODES} nodes that is like k3s.`,
    ),
    ...judgeUnapplied(after.unapplied),
    ...unread.map(({ path, cause }) => {
      return notChecked('manifests', cause, `Keelson cannot read or build ${path}.`)
    }),
    ...left(
      charts,
      'they need values; check the output of helm template',
      'These charts were left out',
    ),
    ...left(
      repeated,
      'check each variant by itself',
      'Only the first version of these was applied',
    ),
    ...left(
      needs,
      'the folder does not show them',
      'The check assumes that your cluster has these',
    ),
    ...judgeWorkloads(await rehearse(empty), { ...after, findings }),
  ]
}

function judgeUnapplied(unapplied: readonly PlanUnappliedManifest[]): readonly HealthFinding[] {
  const { failure } = verdictsOf('manifests')
  const builtIn = new Set(['extensions', ...builtInKinds().map(({ group }) => group)])
  const custom = new Set<string>()
  const refused = unapplied.flatMap(({ manifest: { apiVersion, kind, name, origin }, cause }) => {
    if (cause === undefined && !builtIn.has(groupVersion(apiVersion).group)) {
      custom.add(kind)
      return []
    }
    const why = cause ?? `Kubernetes no longer has the kind ${kind} in ${apiVersion}`
    return failure(
      'ObjectRefused',
      `${origin}Keelson refuses the ${kind} ${name}: ${why}.`,
      'correct the manifest',
    )
  })
  const kinds = notChecked(
    'manifests',
    'the programs that define them are not simulated',
    `The objects of these kinds were left out: ${listText([...custom].toSorted())}.`,
  )
  return [...refused, ...(custom.size > 0 ? [kinds] : [])]
}
