// The part of `--volumes`: two ledgers are replicated, and all of them move.
import { pick, sleep, type Random } from '../../../base/index.ts'
import { PersistentVolume, PersistentVolumeClaim } from '../../../kube/api/generated/core.ts'
import { isTrue } from '../../../kube/api/objects/conditions.ts'
import { CLAIM_CONDITIONS, LOCAL_DRIVER } from '../../../kube/api/objects/local-volumes.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { realClock } from '../../../os/index.ts'
import { askToMove } from '../../../machines/volume-commands/move.ts'
import type { ScheduledFault } from '../faults/schedule.ts'
import { DISK, type ChaosHost } from './chaos-host.ts'
import type { MachineFault } from './schedule.ts'
import { LEDGER_CLAIM, LEDGERS, NAMESPACE, type WorkloadObjectDraft } from './workloads.ts'

const THINK_MS = 40_000
const SILENCING: readonly MachineFault[] = ['pauseAgent', 'isolate', 'mute', 'deafen', 'cutPower']
const LONGER_MS = 14_000
const ASIDE = `cat ${DISK}/plugins/${LOCAL_DRIVER}/pool/volumes/*.replaced-*/data/records || true`

/** Makes the faults that silence a node last until about a failover, or longer. */
export function outlastingLease(step: ScheduledFault<MachineFault>): ScheduledFault<MachineFault> {
  return SILENCING.includes(step.kind) ? { ...step, lastsMs: step.lastsMs + LONGER_MS } : step
}

/** The StatefulSet finds these, and makes only the first claim itself. */
export function replicatedClaims(): readonly WorkloadObjectDraft[] {
  return LEDGERS.slice(1).map(({ name }) => {
    const metadata = { namespace: NAMESPACE, name: `data-${name}` }
    return [
      PersistentVolumeClaim,
      { metadata, spec: { ...LEDGER_CLAIM, storageClassName: 'replicated' } },
    ]
  })
}

/** Asks for moves until the signal aborts, whether or not the last has ended. */
export async function moveVolumes(
  client: KubeClient,
  hosts: readonly ChaosHost[],
  random: Random,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      await sleep(realClock, random.below(THINK_MS), signal)
      const { items } = await client.list(PersistentVolume)
      await askToMove(client, [pick(random, items)], pick(random, hosts).name)
    } catch {
      // A fault may fail any request.
    }
  }
}

/** The claims that still move, or lack their copy. */
export async function unsettledClaims(client: KubeClient): Promise<readonly string[]> {
  const { items } = await client.list(PersistentVolumeClaim, { namespace: NAMESPACE })
  return items.flatMap(({ metadata, spec, status: { conditions = [] } }) => {
    const lacksCopy =
      spec.storageClassName === 'replicated' && !isTrue(conditions, CLAIM_CONDITIONS.copy)
    if (!lacksCopy && !isTrue(conditions, CLAIM_CONDITIONS.work)) return []
    return `${metadata.name}: ${conditions.map(({ message }) => message).join('; ')}`
  })
}

/** The records in the files that failovers have set aside. Only those may be missing elsewhere. */
export async function recordsAside(hosts: readonly ChaosHost[]): Promise<ReadonlySet<string>> {
  const texts = await Promise.all(hosts.map((host) => host.shell(ASIDE)))
  return new Set(texts.flatMap((text) => text.split('\n')))
}
