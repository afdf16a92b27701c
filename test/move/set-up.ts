import type { Test } from 'tap'
import type { Client } from '../../src/client/index.ts'
import { fromKey } from '../../src/client/index.ts'
import { method } from '../../src/proto/index.ts'
import { withFlags, type Contender } from '../harness/store/contender.ts'
import { RunningCluster } from '../harness/store/running-cluster.ts'
import type { ServerProcess } from '../harness/store/server-process.ts'
import { MoveRig, NEW_ETCD } from './rig.ts'

export const ALARM = method('etcdserverpb.Maintenance', 'Alarm')
const HASH = method('etcdserverpb.Maintenance', 'HashKV')

interface Source {
  readonly etcd?: Contender | undefined
  readonly members?: number
  readonly hasTls?: boolean
  readonly flags?: readonly string[]
}

/** Starts etcd, and gives a client and its first member. Keelson is not started yet. */
export async function setUp(
  t: Test,
  { etcd = NEW_ETCD, members = 1, hasTls, flags = [] }: Source = {},
) {
  const contender = withFlags(etcd as Contender, ['--bcrypt-cost=4', ...flags])
  const rig = await MoveRig.beside(await RunningCluster.start(contender, members, hasTls))
  t.teardown(() => rig.stop())
  return { rig, client: rig.client(), member: rig.etcd.members[0] as ServerProcess }
}

/** All that a client can see of a store's keys, history, leases and alarms. */
export async function contentOf(client: Client) {
  const { kvs, revision } = await client.range(fromKey('\0'))
  const { hash, compactRevision } = await client.call(HASH, {}, { kind: 'read' })
  const leases = (await client.lease.list()).map(async (id) => {
    const { grantedTtl, keyTexts } = await client.lease.timeToLive(id, { keys: true })
    return `${id} ${grantedTtl} ${keyTexts.toSorted().join()}`
  })
  return {
    revision,
    compactRevision,
    hash,
    keys: kvs.map((kv) =>
      [kv.keyText, kv.valueText, kv.createRevision, kv.modRevision, kv.version, kv.lease].join(),
    ),
    leases: (await Promise.all(leases)).toSorted(),
    alarms: (await client.call(ALARM, {}, { kind: 'read' })).alarms,
  }
}
