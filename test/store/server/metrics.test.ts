import { readFileSync } from 'node:fs'
import { test } from 'tap'
import { createMetrics } from '../../../src/store/server/http/index.ts'
import { WorkTimes } from '../../../src/store/server/index.ts'
import { ManualClock } from '../../harness/manual-clock.ts'
import { FakeMember } from './fake-member.ts'

/** A family as etcd declares it. */
interface Family {
  readonly kind: string
  readonly labels?: readonly string[]
  readonly buckets?: readonly string[]
}

const etcd = JSON.parse(readFileSync('test/golden/metrics.json', 'utf8')) as Record<string, Family>

/** What the official board of etcd (contrib/mixin) asks for: series by name and labels. */
const BOARD: readonly (readonly [string, Readonly<Record<string, string>>])[] = [
  ['etcd_server_has_leader', {}],
  ['grpc_server_started_total', { grpc_type: 'unary' }],
  ['grpc_server_handled_total', { grpc_type: 'unary' }],
  ['grpc_server_started_total', { grpc_service: 'etcdserverpb.Watch', grpc_type: 'bidi_stream' }],
  ['grpc_server_handled_total', { grpc_service: 'etcdserverpb.Watch', grpc_type: 'bidi_stream' }],
  ['grpc_server_started_total', { grpc_service: 'etcdserverpb.Lease', grpc_type: 'bidi_stream' }],
  ['grpc_server_handled_total', { grpc_service: 'etcdserverpb.Lease', grpc_type: 'bidi_stream' }],
  ['etcd_mvcc_db_total_size_in_bytes', {}],
  ['etcd_disk_wal_fsync_duration_seconds_bucket', { le: '0.001' }],
  ['etcd_disk_backend_commit_duration_seconds_bucket', { le: '0.001' }],
  ['process_resident_memory_bytes', {}],
  ['etcd_network_client_grpc_received_bytes_total', {}],
  ['etcd_network_client_grpc_sent_bytes_total', {}],
  ['etcd_network_peer_received_bytes_total', { From: 'cd' }],
  ['etcd_network_peer_sent_bytes_total', { To: 'cd' }],
  ['etcd_server_leader_changes_seen_total', {}],
  ['etcd_server_proposals_failed_total', {}],
  ['etcd_server_proposals_pending', {}],
  ['etcd_server_proposals_committed_total', {}],
  ['etcd_server_proposals_applied_total', {}],
  ['etcd_network_peer_round_trip_time_seconds_bucket', { To: 'cd' }],
]

interface Series {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
}

function parse(text: string): readonly Series[] {
  return text
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => {
      const [, name = '', inner = ''] = /^(\w+)(?:\{(.*)\})? /.exec(line) ?? []
      const labels = [...inner.matchAll(/(\w+)="([^"]*)"/g)].map(([, key, value]) => [key, value])
      return { name, labels: Object.fromEntries(labels) as Record<string, string> }
    })
}

test("metrics match etcd's names, types, labels and buckets, or are listed as omitted", async (t) => {
  const workTimes = new WorkTimes(new ManualClock())
  const text = await createMetrics(new FakeMember(), { workTimes }).text()
  const series = parse(text)
  const [, leftOut = ''] = readFileSync('docs/store/reference/metrics.md', 'utf8').split(
    '## Left out',
  )
  for (const [name, { kind, labels = [], buckets }] of Object.entries(etcd)) {
    const type = new RegExp(`^# TYPE ${name} (\\w+)$`, 'm').exec(text)?.[1]
    if (type === undefined) {
      t.ok(leftOut.includes(`\`${name}\``), `${name} is listed as left out`)
      continue
    }
    t.equal(type, kind, name)
    t.notOk(leftOut.includes(`\`${name}\``), `${name} is not listed as left out`)
    const own = series.filter((each) => each.name.replace(/_(bucket|sum|count)$/, '') === name)
    for (const each of own) {
      const names = Object.keys(each.labels).filter((label) => label !== 'le')
      t.same(names.toSorted(), [...labels].toSorted(), `labels of ${name}`)
    }
    const bounds = own.flatMap((each) =>
      each.labels['le'] === undefined ? [] : [each.labels['le']],
    )
    const isReal = buckets !== undefined && bounds.length > 3
    if (isReal) t.same([...new Set(bounds)], buckets, `buckets of ${name}`)
  }
})

test("a fresh member exports every series of etcd's official dashboard", async (t) => {
  const series = parse(await createMetrics(new FakeMember()).text())
  for (const [name, labels] of BOARD) {
    const found = series.some(
      (each) =>
        each.name === name && Object.entries(labels).every(([k, v]) => each.labels[k] === v),
    )
    t.ok(found, `${name} ${JSON.stringify(labels)}`)
  }
  t.ok(series.length < 500, `${series.length} series`)
})
