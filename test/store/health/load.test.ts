import { test } from 'tap'
import { ClientError, type Client } from '../../../src/client/index.ts'
import { judgeLoad } from '../../../src/store/health/load.ts'
import { checkLoad } from '../../../src/store/health/store.ts'
import type { Init, LoadResponse, PrefixLoad } from '../../../src/proto/index.ts'
import type { DiskLoad, LaggingWatch, PeerLoad } from '../../../src/proto/index.ts'
import type { RpcStatusName } from '../../../src/rpc/index.ts'
import { bytes } from '../../harness/values.ts'
import { clientOf, loadReport, seriesOf } from './load-reports.ts'
import { findingText } from '../../../src/base/health/finding.ts'

type Report = Init<LoadResponse>

const FLOOD = seriesOf({ requests: 8000, bytes: 100_000 }, 20)
const ROOMY = { quotaBytes: 2e9, dbSizeInUse: 1e8 }

function flood(user: string, prefix: string | Uint8Array, series = FLOOD): Report {
  return { clients: [clientOf(user, prefix, series)] }
}

function growing(prefix: string, gainedKeys: number, writtenBytes = 60_000): Init<PrefixLoad> {
  const series = seriesOf({ requests: 100, bytes: 1000 })
  const keyCounts = { keys: gainedKeys + 5, gainedKeys, gainedMs: 55_000 }
  return { prefix: bytes(prefix), counts: { writtenBytes }, series, ...keyCounts }
}

function withDisk(disk: Init<DiskLoad>): Report {
  return { members: [{ name: 'm1', disk }] }
}

function withPeer(seen: Init<PeerLoad>, backMicros = 0, error = ''): Report {
  return {
    members: [
      { id: 1n, name: 'm1', isLeader: true, peers: [{ id: 2n, isUp: true, ...seen }] },
      { id: 2n, name: 'm2', error, peers: [{ id: 1n, isUp: true, roundTripMicros: backMicros }] },
    ],
  }
}

function withWatch(watch: Init<LaggingWatch>): Report {
  const names = { peer: '10.0.0.7:4100', member: 'm1', prefix: bytes('/app/') }
  return { laggingWatches: [{ ...names, watchers: 2, ...watch }] }
}

const HEALTHY: Readonly<Record<string, Report>> = {
  'an idle store': {},
  'a busy API server': flood('api', '/registry/', seriesOf({ requests: 600, events: 3000 })),
  'a flood that has ended': flood('a', '/a/', { requests: [90_000, 0, 0], cost: [9, 0, 0] }),
  'two equal floods': { clients: [clientOf('a', '/a/', FLOOD), clientOf('b', '/b/', FLOOD)] },
  'a flood among larger hidden ones': { ...flood('a', '/a/'), otherClients: { cost: 1e9 } },
  'a few new keys': { prefixes: [growing('/a/', 500)], members: [ROOMY] },
  'writes without a quota': { prefixes: [growing('/a/', 0, 6e8)], members: [{ quotaBytes: -1 }] },
  'some slow syncs': withDisk({ syncs: 256, medianMicros: 8000, longestMicros: 900_000 }),
  'few syncs, all slow': withDisk({ syncs: 6, medianMicros: 300_000, stalledMicros: 800_000 }),
  'one slow probe': withPeer({ roundTripMicros: 900_000, behindMs: 900 }, 1000),
  'a peer that is down': withPeer({ isUp: false, behindMs: 60_000 }),
  'a peer that is down and gives no report': withPeer({ isUp: false }, 0, 'no answer'),
  'a watcher that catches up': withWatch({ behindRevisions: 3000 }),
  'limits that refuse nothing': { members: [{ limitsRevision: 7 }] },
}

for (const [name, report] of Object.entries(HEALTHY)) {
  void test(`the check of the load finds nothing for ${name}`, async (t) => {
    t.strictSame(judgeLoad(loadReport(report)), [])
  })
}

const SLOW: Readonly<Record<string, readonly [Report, RegExp]>> = {
  'a lasting flood': [
    flood('alice', '/jobs/'),
    /^warning ClientDominates: The user alice at 10.0.0.7 .* 100 % .* for 20 s.* 8000 requests/,
  ],
  'a short flood': [
    flood('alice', '/jobs/', seriesOf({ requests: 8000 }, 5)),
    /^ok ClientDominates: .* run keelson limit set --for-user alice --requests 800 --cacert=a$/,
  ],
  'large reads without a user': [
    flood('', "/it's/", seriesOf({ requests: 3, bytes: 9e7 })),
    /^warning .*The client at 10.0.0.7 .*limit set --prefix '\/it'\\''s\/' --bytes 9MB /,
  ],
  'many watchers': [
    flood('w', '/a/', seriesOf({ events: 1e5 })),
    /restart it after you run .* --for-user w --watchers 300 /,
  ],
  'a name with control characters': [
    flood('a\u001b[2J\n', '/a/'),
    /^[ -~]* --for-user \$'a\\x1b\\x5b2J\\x0a' [ -~]*$/,
  ],
  'a binary prefix': [flood('', Uint8Array.of(0xff, 0x2f)), /--prefix \$'\\xff\/' /],
  'a prefix that no argument can hold': [flood('', 'a\0/'), /; run keelson top --clients /],
  "a flood of Kubernetes' objects": [flood('api', '/registry/pods/'), /; find the Kubernetes /],
  "a flood under the API server's user": [flood('root', '/a/'), /limit set --prefix \/a\/ /],
  "a prefix that includes Kubernetes' objects": [flood('', '/'), /; run keelson top --clients /],
  'a prefix that gains keys, within another': [
    { prefixes: [growing('/a/', 31_000), growing('/a/b/', 30_000)], members: [ROOMY] },
    /^warning PrefixGrows: The prefix \/a\/b\/ .* gained 30000 keys in 55 s, and now has 30005;/,
  ],
  'a prefix that grows through one connection': [
    {
      prefixes: [growing('/a/', 3000)],
      clients: [
        {
          connections: [
            { peer: '10.0.0.7:1', prefix: Buffer.from('/b/'), counts: { writtenBytes: 9 } },
            { peer: '10.0.0.7:2', prefix: Buffer.from('/a/'), counts: { writtenBytes: 5 } },
          ],
        },
      ],
    },
    /^ok PrefixGrows: .* The client at 10.0.0.7:2 writes to this prefix/,
  ],
  'a prefix that gains fewer keys': [{ prefixes: [growing('/a/', 3000)] }, /^ok PrefixGrows/],
  'writes that fill the quota': [
    { prefixes: [growing('/a/', 0, 6e8)], members: [ROOMY] },
    /^warning PrefixGrows: .* 10 MB of writes .* quota in 3 minutes; .* --prefix \/a\/ --bytes 1MB/,
  ],
  'a slow disk': [
    withDisk({ syncs: 200, medianMicros: 150_000, longestMicros: 400_000 }),
    /^warning LogSyncSlow: .* m1 .* 200 syncs .* 150 ms at the median, and up to 400 ms/,
  ],
  'a mediocre disk': [withDisk({ syncs: 200, medianMicros: 30_000 }), /^ok LogSyncSlow/],
  'a stalled disk': [withDisk({ stalledMicros: 8e6 }), /^warning LogSyncSlow: .* for 8 s/],
  'a peer that is behind': [
    withPeer({ behindMs: 20_000, behindEntries: 900 }),
    /^warning PeerSlow: The member m2 is 20 s behind the leader m1, and lacks 900 /,
  ],
  'a running peer without a report': [
    withPeer({}, 0, 'no answer'),
    /^warning NotChecked: The load of the member m2 was not checked; no answer$/,
  ],
  'a distant peer': [withPeer({ roundTripMicros: 2e5 }, 2e5), /^ok PeerSlow: .* takes 200 ms/],
  'a stalled watcher': [
    withWatch({ behindRevisions: 9000, isStalled: true }),
    /^warning WatcherLags: .*:4100 has 2 .* \/app\/ is 9000 revisions behind, .* does not read/,
  ],
  'invalid limits': [
    { members: [{ limitsError: 'why' }, { limitsError: 'why' }] },
    /^warning LimitsInvalid: .*: why; .* run keelson limit remove --all/,
  ],
  'a limit that refuses': [
    {
      total: { refused: 9 },
      clients: [{ user: 'bob', counts: { refused: 7 } }],
      members: [{ limitsRevision: 7 }],
    },
    /^ok LimitRefuses: .* 9 requests .* The user bob sent 7 of them/,
  ],
}

for (const [name, [report, expected]] of Object.entries(SLOW)) {
  void test(`the check of the load names ${name}`, async (t) => {
    const findings = judgeLoad(loadReport(report), ['--cacert=a'])
    t.equal(findings.length, 1)
    for (const one of findings) t.match(`${one.level} ${one.code}: ${findingText(one)}`, expected)
  })
}

void test('the check of the load says if it gets no report, unless the store has none', async (t) => {
  const failing = (status: RpcStatusName): Client => {
    const error = new ClientError('unavailable', 'no answer', { status })
    return { call: () => Promise.reject(error) } as unknown as Client
  }
  t.match(await checkLoad(failing('DeadlineExceeded')), [
    { level: 'warning', code: 'NotChecked', remedy: 'no answer' },
  ])
  t.equal(await checkLoad(failing('Unimplemented')), undefined)
})
