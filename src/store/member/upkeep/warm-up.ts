import { createStateMachine } from '../../state/apply/index.ts'
import { latin1ToBytes, TimeSlicer, type Clock } from '../../../base/index.ts'
import { codec, type Init, type InternalRaftRequest } from '../../../proto/index.ts'
import { BatchingBackend } from '../disk/batching-backend.ts'

const requestCodec = codec('etcdserverpb.InternalRaftRequest')

const ROUNDS = 20
const KEYS = 1000
/** Puts per event-loop turn. */
const PUTS = 16
const ID = 1n

/**
 * Warms up the JIT for revoking a large lease: repeatedly attaches many keys to a lease in a
 * scratch state machine and revokes it, in short slices. A lease with 100,000 keys is revoked so
 * rarely that the first revocation blocked other requests twice as long as later ones.
 */
export async function warmUp(clock: Pick<Clock, 'defer' | 'now'>): Promise<void> {
  const turns = new TimeSlicer(clock)
  const machine = createStateMachine({ backend: new BatchingBackend() })
  let index = 0
  const apply = (request: Init<InternalRaftRequest>): void => {
    machine.applyNormal(++index, 1, requestCodec.decode(requestCodec.encode(request)))
  }
  for (let round = 0; round < ROUNDS; round++) {
    apply({ leaseGrant: { ID, TTL: 1 } })
    for (let at = 0; at < KEYS; at++) {
      if (at % PUTS === 0) await turns.next()
      const key = latin1ToBytes(String(KEYS + at))
      apply({ put: { key, lease: ID } })
    }
    await turns.next()
    apply({ leaseRevoke: { ID } })
    while (!machine.store.applyLateDeletes(PUTS)) await turns.next()
  }
}
