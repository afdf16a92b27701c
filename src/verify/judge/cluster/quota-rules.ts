import { Pod, ResourceQuota, Secret } from '../../../kube/api/generated/core.ts'
import { isActive } from '../../../kube/api/objects/pods.ts'
import { amountsOf, podRequests } from '../../../kube/api/objects/requests.ts'
import type { KubeObject } from '../../../kube/api/objects/resource.ts'
import { sumOf, type KubeInvariantCheck, type FoundAndWantedValues } from './check.ts'
import type { KubeObjectHistory, ObjectTransition } from './kube-object-history.ts'

/** The limits that are judged, by the kind that they count. */
const LIMITS: Readonly<Record<string, readonly string[]>> = {
  Pod: ['pods', 'requests.cpu'],
  Secret: ['secrets'],
}

/** No create takes the true usage of a namespace above a limit that is in force. */
export function* judgeQuotas(
  { before, now }: ObjectTransition,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const names = LIMITS[now?.kind ?? '']
  if (before !== undefined || now === undefined || names === undefined) return
  for (const quota of beside(now, history.list(ResourceQuota))) {
    for (const name of names) {
      const hard = amountOf(name, quota.status.hard)
      if (hard === undefined) continue
      const used = trueUsage(name, quota, history)
      const text = `a create took ${name} to ${used}, above the limit of ${hard}`
      yield { rule: 'quota', holds: used <= hard, text, objects: [now, quota] }
    }
  }
}

/** The status of a settled quota has its limits and the true usage. */
export function settledQuota(
  quota: ResourceQuota,
  history: KubeObjectHistory,
): FoundAndWantedValues {
  const { spec, status } = quota
  return Object.fromEntries(
    Object.keys(spec.hard ?? {}).flatMap((name) => [
      [`the limit of ${name}`, [status.hard?.[name], spec.hard?.[name]]],
      [`used ${name}`, [amountOf(name, status.used), trueUsage(name, quota, history)]],
    ]),
  )
}

/** Counts without the product's quota code. A pod in deletion may have stopped counting. */
function trueUsage(name: string, quota: ResourceQuota, history: KubeObjectHistory): number {
  if (name === 'secrets') return beside(quota, history.list(Secret)).length
  const pods = beside(quota, history.list(Pod)).filter(isActive)
  return sumOf(pods, ({ spec }) => podRequests(spec).get(plainName(name)) ?? 0)
}

function amountOf(name: string, list: Readonly<Record<string, string>> = {}): number | undefined {
  const text = list[name]
  return text === undefined
    ? undefined
    : amountsOf({ [plainName(name)]: text }).get(plainName(name))
}

function plainName(name: string): string {
  return name.replace('requests.', '')
}

function beside<Type extends KubeObject>(one: KubeObject, all: readonly Type[]): readonly Type[] {
  return all.filter(({ metadata }) => metadata.namespace === one.metadata.namespace)
}
