import { test } from 'tap'
import { SILENT_LOG, type DiskScanOptions } from '../../../src/base/index.ts'
import type { Member } from '../../../src/store/member/index.ts'
import { realClock } from '../../../src/os/index.ts'
import type { RpcCallContext } from '../../../src/rpc/index.ts'
import { snapshotHandler } from '../../../src/store/server/services/snapshot.ts'
import { LEASE_PREFIX } from '../../../src/store/state/lease/index.ts'

test('a snapshot that is cancelled before its first byte stops reading the state', async (t) => {
  const caller = new AbortController()
  let isClosed = false
  const pinned = {
    /** A state without an end. */
    async *scan({ gte }: DiskScanOptions) {
      if (gte?.[0] !== LEASE_PREFIX) return
      caller.abort()
      for (const end = performance.now() + 10_000; performance.now() < end;) yield []
      throw new Error('it was read to its end')
    },
    close: async () => void (isClosed = true),
  }
  const member = { identity: { clusterId: 1n }, pinState: async () => pinned } as unknown as Member
  const call = {
    signal: caller.signal,
    get aborted() {
      return caller.signal.aborted
    },
  } as RpcCallContext
  const handle = snapshotHandler(member, { clock: realClock, log: SILENT_LOG })
  await handle({}, undefined as never, call)
  t.ok(isClosed)
})
