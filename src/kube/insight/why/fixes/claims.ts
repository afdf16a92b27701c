import { StatefulSet } from '../../../api/generated/apps.ts'
import { PersistentVolumeClaim } from '../../../api/generated/core.ts'
import {
  kubectl,
  noting,
  onlyWhile,
  recreate,
  sequence,
  type SuggestedShellCommand,
} from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'

/** The index of the claim template from which a claim comes, or -1. */
export function templateOf({ metadata, spec }: StatefulSet, claim: PersistentVolumeClaim): number {
  const stem = claim.metadata.name.replace(/-\d+$/, '')
  return (spec.volumeClaimTemplates ?? []).findIndex(
    (one) => `${one.metadata.name}-${metadata.name}` === stem,
  )
}

/** Replaces fields of a claim's spec. Only a pending claim is replaced, since it has no data. */
export function changeClaim(
  claim: PersistentVolumeClaim,
  fields: object,
  evidence: DiagnosisClusterView,
): SuggestedShellCommand | undefined {
  if (claim.status.phase !== 'Pending') return undefined
  const { namespace, annotations = {} } = claim.metadata
  const changeAt = (at: string): object[] =>
    Object.entries(fields).map(([name, value]: [string, unknown]) => ({
      op: 'add',
      path: `${at}/spec/${name}`,
      value,
    }))
  const note = 'A pending claim holds no data. The command stops if a claim is no longer Pending.'
  const whilePending = (one: PersistentVolumeClaim): SuggestedShellCommand =>
    onlyWhile(one, '/status/phase', 'Pending')
  const sets = evidence.ifAllowed(() => evidence.list(StatefulSet, namespace))
  const set = sets?.find((one) => templateOf(one, claim) >= 0)
  if (set === undefined) {
    // These annotations name the class, the provisioner and the node of the failed attempt.
    const stale = Object.keys(annotations)
      .filter((key) => /^volume\.(beta\.)?kubernetes\.io\//.test(key))
      .map((key) => ({ op: 'remove', path: `/metadata/annotations/${key.replace('/', '~1')}` }))
    const renewal = recreate(claim, [...changeAt(''), ...stale])
    return sets && noting(sequence(whilePending(claim), renewal), note)
  }
  const at = templateOf(set, claim)
  const pending = evidence
    .list(PersistentVolumeClaim, namespace)
    .filter((one) => templateOf(set, one) === at && one.status.phase === 'Pending')
  const names = pending.map(({ metadata }) => metadata.name)
  const [guard, ...guards] = pending.map(whilePending)
  const pods = names.map((name) => `${set.metadata.name}-${name.split('-').at(-1)}`)
  const fix = sequence(
    guard,
    ...guards,
    recreate(set, changeAt(`/spec/volumeClaimTemplates/${at}`), '--cascade=orphan'),
    // kubectl waits by name, and forever if the StatefulSet replaces the claim at the wrong moment.
    kubectl(namespace, 'delete', 'pvc', ...names, '--wait=false'),
    kubectl(namespace, 'delete', 'pod', ...pods, '--ignore-not-found'),
  )
  return noting(
    fix,
    'This deletes the pending claims and their pods. Running pods and bound claims stay.',
    note,
  )
}
