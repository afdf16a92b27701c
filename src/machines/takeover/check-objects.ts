// The part of the check that needs only a cluster's objects. It changes nothing.
import { counted, listText } from '../../base/index.ts'
import { rehearse, type PlanSandboxRunResult } from '../../kube/insight/plan/index.ts'
import type { PersistentVolume } from '../../kube/api/generated/core.ts'
import type { KubeObject } from '../../kube/api/objects/resource.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { convert, converted, type TakeoverObjectConversion } from './objects/convert.ts'
import { differencesOf } from './objects/differences.ts'
import {
  folderVolumesIn,
  isProvisioned,
  movable,
  pathOf,
  uninstallsIn,
} from './objects/folder-volumes.ts'
import type { TakeoverDistribution } from './objects/origin.ts'
import type { DecodedTakeoverObjects } from './objects/stored-cluster.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

const { ok, warning, failure } = verdictsOf('workloads')

/** Adopts what a provisioner has made, what an uninstall would delete, and what the user names. */
export function conversionOf(
  objects: readonly KubeObject[],
  from: TakeoverDistribution,
  adopted: readonly string[],
): TakeoverObjectConversion {
  const isUninstalled = uninstallsIn(objects, from)
  const adopts = (volume: PersistentVolume): boolean =>
    isProvisioned(volume) || isUninstalled(pathOf(volume)) || adopted.includes(volume.metadata.name)
  return convert(objects, from, adopts)
}

/** What will run on Keelson, what differs there, and what blocks a takeover. */
export async function checkObjects(
  { objects, unreadable }: Pick<DecodedTakeoverObjects, 'objects' | 'unreadable'>,
  from: TakeoverDistribution,
  adopted: readonly string[],
): Promise<readonly HealthFinding[]> {
  const conversion = conversionOf(objects, from, adopted)
  const before = await rehearse(objects)
  const after = await rehearse(converted(objects, conversion), { restartsPods: true })
  return [
    ...judgeUnreadable(unreadable),
    ...differencesOf(objects, from, conversion),
    ...judgeAdopted(objects, adopted),
    ...judgeWorkloads(before, after),
  ]
}

export function judgeUnreadable(
  unreadable: DecodedTakeoverObjects['unreadable'],
): readonly HealthFinding[] {
  const [first] = unreadable
  if (first === undefined) return []
  return [
    verdictsOf('store').failure(
      'ObjectUnreadable',
      `Keelson cannot read ${listText(unreadable.map(({ path }) => path))} in the store: ${first.cause}.`,
      'store each again in its current form, with kubectl get -o json | kubectl replace -f -',
    ),
  ]
}

function judgeAdopted(objects: readonly KubeObject[], adopted: readonly string[]): HealthFinding[] {
  return adopted.flatMap((name) => {
    const volume = folderVolumesIn(objects).find(({ metadata }) => metadata.name === name)
    const obstacle = volume ? movable(volume, objects) : 'there is no such local or hostPath volume'
    if (typeof obstacle !== 'string') return []
    const message = `Keelson cannot adopt the volume ${name}, because ${obstacle}.`
    return verdictsOf('volumes').failure('VolumeUnmovable', message, 'leave out its --adopt-volume')
  })
}

/** What is broken before the takeover is not its fault. */
export function judgeWorkloads(
  before: PlanSandboxRunResult,
  after: PlanSandboxRunResult,
): readonly HealthFinding[] {
  const running: string[] = []
  const findings: HealthFinding[] = []
  for (const [name, { ready, pods, problem }] of after.workloads) {
    const had = before.workloads.get(name)?.ready ?? pods
    const cause = problem === undefined ? '.' : `: ${problem.replace(/\.$/, '')}.`
    if (ready === pods) running.push(name)
    else if (ready >= had) {
      findings.push(
        warning('WorkloadNotReady', `The ${name} has only ${ready} of ${pods} pods ready now.`),
      )
    } else {
      const message = `The ${name} would have only ${ready} of ${pods} pods ready${cause}`
      findings.push(failure('WorkloadWouldFail', message, 'fix that cause first'))
    }
  }
  const known = new Set(before.findings.map(({ message }) => message))
  const differences = after.findings
    .filter(({ message }) => !known.has(message))
    .map(({ message, objects, remedy, fix }) => {
      const names = objects.map(({ kind, namespace, name }) => {
        return `${kind.toLowerCase()} ${namespace ? `${namespace}/` : ''}${name}`
      })
      const advice = remedy?.replace(/\.$/, '') ?? (fix && `run ${fix}`)
      return warning('BehavesDifferently', `For ${listText(names)}: ${message}`, advice)
    })
  const count = counted(running.length, 'workload')
  const will = `${count} will run, by a simulation without their images: ${listText(running.toSorted())}.`
  return [...(running.length > 0 ? [ok(will)] : []), ...findings, ...differences]
}
