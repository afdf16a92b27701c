import { execFileSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import type { Test } from 'tap'
import type { Client } from '../../../src/client/index.ts'
import { fromKey } from '../../../src/client/index.ts'
import { method } from '../../../src/proto/index.ts'
import { withFlags, type Contender } from '../../harness/store/contender.ts'
import { RunningCluster } from '../../harness/store/running-cluster.ts'
import type { Member } from '../../harness/store/member.ts'
import { ETCDUTL, TestMove, NEW_ETCD } from './test-move.ts'
import type { HealthFinding } from '../../../src/base/health/finding.ts'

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
  const rig = await TestMove.beside(await RunningCluster.start(contender, members, { hasTls }))
  t.teardown(() => rig.stop())
  return { rig, client: rig.client(), member: rig.etcd.members[0] as Member }
}

/** The exit status of `keelson move check`, and the codes of its findings that are not ok. */
export async function findingCodes(rig: TestMove, ...flags: readonly string[]) {
  const program = rig.keelson('move', 'check', '--output=json', ...rig.flags(), ...flags)
  const { code } = await program.exited
  const { findings } = JSON.parse(program.stdout) as { findings: HealthFinding[] }
  return { code, codes: findings.flatMap((one) => (one.level === 'ok' ? [] : one.code)) }
}

/** Kills both stores, and starts etcd's only member from a snapshot, with its old cluster id. */
export async function restoreEtcd(rig: TestMove, file: string): Promise<void> {
  const member = rig.etcd.members[0] as Member
  await rig.killKeelson()
  await rig.killEtcd()
  rmSync(member.dataDir, { recursive: true })
  const place = member.command.filter((flag) =>
    /^--(name|data-dir|initial-cluster|initial-cluster-token|initial-advertise-peer-urls)=/.test(
      flag,
    ),
  )
  const tool = member.command[0] === NEW_ETCD?.command[0] ? ETCDUTL : 'etcdctl'
  execFileSync(tool, ['snapshot', 'restore', file, ...place], { stdio: 'pipe' })
  member.launch()
  await rig.client().range('-')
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
