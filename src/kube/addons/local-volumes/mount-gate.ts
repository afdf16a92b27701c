import { sleep } from '../../../base/index.ts'
import { POOLED_PREFIX } from '../../api/objects/local-volumes.ts'
import { isSettled, VolumePlacement } from '../../api/objects/volume-placement.ts'
import { hasStatus } from '../../client/kube-client.ts'
import { CsiError, type DriverPlace } from '../../csi-protocol/driver.ts'
import { ProcessFence } from './fence/process-fence.ts'
import { isPooled } from './names.ts'
import type { MountGate } from './publishing.ts'

/** A new volume gets its first lease a moment after its pod gets its node. */
const WAIT = { looks: 50, ms: 100 }

/** Lets only the holder mount a volume, and not while the volume is about to change. */
export function mountGate({ nodeName, deps }: DriverPlace): MountGate {
  return {
    async wait(id) {
      const guard = new ProcessFence(id)
      const isEarly = (): boolean => isPooled(id) && guard.deadline() === 0
      for (let look = 0; look < WAIT.looks && isEarly(); look++) await sleep(deps.clock, WAIT.ms)
    },
    async check(id, path) {
      // The kubelet's layout names the PersistentVolume, whose handle may be another word.
      const name = /~csi\/([^/]+)\/mount$/.exec(path)?.[1] ?? id.replace(POOLED_PREFIX, '')
      // Read afresh, since the keeper may have seen a newer version than the cache has.
      const placement = await deps.client.get(VolumePlacement, { name }).catch((error: unknown) => {
        // An older API server has no placements.
        if (!hasStatus(error, 403)) throw error
      })
      const refusal = placement ? mountRefusal(placement, nodeName) : undefined
      if (refusal !== undefined) throw new CsiError('FailedPrecondition', refusal)
      if (isPooled(id)) new ProcessFence(id).assertOpen()
    },
  }
}

/** Why a node must not give a volume to a further pod. */
export function mountRefusal(placement: VolumePlacement, nodeName: string): string | undefined {
  const { holder, next, origin } = placement.spec
  if (holder !== nodeName) return `the volume is on the node ${holder}`
  const isChanging = next !== undefined || (origin !== undefined && !isSettled(placement))
  return isChanging ? 'the volume is being moved or rewound' : undefined
}
