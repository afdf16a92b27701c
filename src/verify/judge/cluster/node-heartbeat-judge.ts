import type { Lease } from '../../../kube/api/generated/coordination.ts'
import type { Node } from '../../../kube/api/generated/core.ts'
import { conditionOf } from '../../../kube/api/objects/conditions.ts'
import { lastSignOffsetMs } from '../../../kube/client/heartbeat.ts'
import type { KubeInvariantCheck } from './check.ts'
import type { ObjectTransition, ObservedObjectWrite } from './kube-object-history.ts'

const LEASES = 'leases/kube-node-lease/'
/** A node that renews its Lease every 10 s has missed a renewal after this long. */
const SILENT_MS = 14_000
/** A controller with a stale cache may act on a silence that ended this long ago. */
const STALE_MS = 60_000

/** A node becomes `Unknown` only after a silence on the observer's clock, whatever its own says. */
export class NodeHeartbeatJudge {
  readonly #nodes = new Map<string, { readonly renewedAt: number; readonly silentAt: number }>()

  /** Notes the renewals of nodes' Leases. */
  note({ path, at, object }: ObservedObjectWrite): void {
    if (!path.startsWith(LEASES)) return
    const name = path.slice(LEASES.length)
    const renewedAt = at + lastSignOffsetMs(object as Lease | undefined)
    this.#nodes.set(name, { renewedAt, silentAt: this.#silentAt(name, at) })
  }

  *judge({ before, now }: ObjectTransition<Node>, at: number): Iterable<KubeInvariantCheck> {
    if (now === undefined || !isUnknown(now) || before === undefined || isUnknown(before)) return
    const { name } = now.metadata
    const holds = !this.#nodes.has(name) || at - this.#silentAt(name, at) <= STALE_MS
    const text = `${name} became Unknown although it renewed its Lease`
    yield { rule: 'heartbeat', holds, text, objects: [now] }
  }

  /** The last time at which the node was silent. */
  #silentAt(name: string, at: number): number {
    const { renewedAt = at, silentAt = -Infinity } = this.#nodes.get(name) ?? {}
    return at - renewedAt >= SILENT_MS ? at : silentAt
  }
}

function isUnknown({ status }: Node): boolean {
  return conditionOf(status.conditions, 'Ready')?.status === 'Unknown'
}
