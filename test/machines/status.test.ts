// The verdicts of `keelson status`. test/e2e/cli/own-cluster and test/e2e/machines have real
// clusters.
import { test } from 'tap'
import { backupName } from '../../src/store/backup/archive/catalog.ts'
import { protectionsOf } from '../../src/kube/api/backups/protection.ts'
import { affinityTo, LOCAL_DRIVER, VOLUME_MARKS } from '../../src/kube/api/objects/local-volumes.ts'
import { judgeClaims } from '../../src/machines/status/protection-health.ts'
import type { MemberStatus } from '../../src/client/index.ts'
import { abridged, judgeNodeCount, judgeSurvival } from '../../src/machines/status/judgements.ts'
import { judgeServers } from '../../src/machines/status/members.ts'
import { judgeMembers, judgeQuorum } from '../../src/store/health/quorum.ts'
import { survivalOf } from '../../src/kube/insight/plan/survival/judge.ts'
import type { HealthFinding } from '../../src/base/health/finding.ts'
import { findingText } from '../../src/base/health/finding.ts'
import { judgeBackups, judgeProofs } from '../../src/store/health/backups.ts'

const HOUR = 3_600_000
const NOW = 1000 * HOUR

const said = (finding: HealthFinding) => `${finding.level}: ${findingText(finding)}`
const down = { name: 'm', endpoint: 'https://m', isLearner: false }
const up = (more: Partial<MemberStatus> = {}) => {
  return { ...down, status: { leader: 1n, errors: [], ...more } as MemberStatus }
}

void test('status counts neither a learner nor a partitioned member toward quorum', async (t) => {
  t.match(said(judgeQuorum([up(), up(), up()], true)), /^ok: .*can lose 1 and/)
  for (const third of [down, up({ leader: 0n }), { ...up(), isLearner: true }]) {
    t.match(said(judgeQuorum([up(), up(), third], true)), /^warning: 2 of .*the store stops/)
  }
  t.match(said(judgeQuorum([up(), up(), up()], false)), /^failure/, 'the read decides')
})

void test('status does not count a pod on a down node as a spare replica', async (t) => {
  const conditions = [{ type: 'Ready', status: 'True' }]
  const status = { phase: 'Running', conditions, allocatable: { pods: '9' } }
  const object = (kind: string, name: string, spec = {}, more = {}) => {
    const metadata = { name, uid: name, resourceVersion: '1', creationTimestamp: '', ...more }
    return { apiVersion: 'v1', kind, metadata, spec, status }
  }
  const owner = { kind: 'ReplicationController', name: 'web', uid: 'web', controller: true }
  const owned = { namespace: 'shop', ownerReferences: [owner] }
  const objects = [
    object(owner.kind, 'web', {}, { namespace: 'shop' }),
    ...['a', 'b'].flatMap((nodeName) => [
      object('Node', nodeName),
      object('Pod', `web-${nodeName}`, { nodeName }, owned),
    ]),
  ]
  const lines = (...silent: string[]) =>
    judgeSurvival(survivalOf(objects, { votes: [], silent }), false).map(said)
  t.same(lines(), ['ok: The cluster would survive the loss of any one machine'])
  t.match(lines('b'), [
    /b is down, so its pods \(1\)/,
    /^warning: .* a .* lasting .* every ready pod .* shop.web; .* it may run on no other node;/,
  ])
  const lone = (...names: string[]) => {
    const holder = { ...object('Node', 'a'), status: { ...status, images: [{ names }] } }
    const pod = object(
      'Pod',
      'web-a',
      { nodeName: 'a', containers: [{ image: 'web:1', resources: {} }] },
      owned,
    )
    const all = [
      object(owner.kind, 'web', {}, { namespace: 'shop' }),
      holder,
      object('Node', 'b'),
      pod,
    ]
    return judgeSurvival(survivalOf(all, { votes: [] }), false).map(said)
  }
  const tag = 'docker.io/library/web:1'
  t.match(lone('docker.io/library/web@sha256:0', tag), [
    /^ok: Losing the machine a would cause an outage until/,
  ])
  t.match(lone(tag), [
    /^warning: .* a .* lasting .* image web:1 is only on a, and was not pulled; .* add machines/,
  ])
})

void test('status reports a NOSPACE alarm as a failure', async (t) => {
  t.match(judgeMembers([up({ errors: ['alarm:NOSPACE'] })]).map(said), [/^failure: .*NOSPACE/])
})

void test('status fails the node check only if no node is ready, and shortens long lists', async (t) => {
  t.equal(said(judgeNodeCount(1, 0)), 'ok: 1 of 1 nodes are ready')
  t.match(said(judgeNodeCount(2, 1)), /^warning: 1 of 2 /)
  t.match(said(judgeNodeCount(500, 500)), /^failure: 0 of 500 /)
  const mild = { check: 'nodes', level: 'warning', code: 'NodeSilent', message: 'down' } as const
  const many = [...Array.from({ length: 499 }, () => mild), { ...mild, level: 'failure' as const }]
  const lines = abridged(many).map(said)
  t.same([lines.length, lines[0]], [11, 'failure: down'], 'no failure is cut off')
  t.match(lines.at(-1), /^warning: This list leaves out 490 more/)
})

void test('status names an API server that does not respond or has clock skew', async (t) => {
  const judge = (nodes: string[], ...offsets: (number | undefined)[]) =>
    judgeServers(
      offsets.map((aheadMs, at) => ({ name: `m${at}`, url: 'https://m', aheadMs })),
      nodes,
    ).map(({ code, subject }) => `${code} ${subject?.name}`)
  t.same(judge(['m0', 'm1'], 0, undefined), ['ApiServerSilent m1'])
  t.same(judge(['m0'], 0, undefined), [], 'a member that only votes has none')
  const silent = { url: 'https://m', aheadMs: undefined, isInKubeconfig: true }
  t.match(
    judgeServers(
      [
        { ...silent, name: '' },
        { ...silent, name: 'm' },
      ],
      ['m'],
    ),
    [
      { code: 'ApiAddressSilent', level: 'failure' },
      { code: 'ApiServerSilent', level: 'failure' },
    ],
    'kubectl fails then',
  )
  t.same(judge([], 0, -900, HOUR), ['ClockDiffers m2'])
  t.same(judge([], 0, HOUR, HOUR), ['ClockDiffers m0'], "this host's own clock is the odd one")
})

void test('status tells if backups are missing, overdue, failing or on the local disk', async (t) => {
  const good = { newestAt: NOW - HOUR, intervalMs: HOUR, failedAt: 0 }
  const judge = (facts: (typeof good)[], areOnOwnDisk = false) =>
    said(judgeBackups(facts, { isMachine: true, areOnOwnDisk }, NOW))
  t.match(judge([good, { ...good, newestAt: 0 }]), /^ok: .* 60m old\. /, 'one has never led')
  t.match(judge([good]), /the setting backup-changes=2s saves them too$/)
  const saving = (unsavedMs: number) => ({ ...good, changesMs: 2000, unsavedMs })
  t.match(judge([saving(0), saving(1500)]), /^ok: .* would lose the last 2 s of changes$/)
  t.match(judge([saving(0), saving(90_000)]), /^failure: The changes of the last \S+ are not saved/)
  t.match(judge([]), /^warning: No backups are scheduled/)
  t.match(judge([{ ...good, newestAt: 0 }]), /^warning: No scheduled backup has succeeded/)
  t.match(judge([{ ...good, newestAt: NOW - 3 * HOUR }]), /^failure: .*is missing/)
  t.match(judge([{ ...good, failedAt: NOW }]), /^failure: .*an attempt has failed/)
  t.match(judge([good, { ...good, failedAt: NOW - 2 * HOUR }]), /^ok/, 'a later success ends that')
  const never = [{ ...good, newestAt: 0, failedAt: NOW }]
  t.equal(judgeBackups(never, { isMachine: true, areOnOwnDisk: false }, NOW).code, 'BackupFailed')
  t.match(judge([good], true), /^warning: .*own disk/)
})

void test("status estimates a claim's possible data loss from its replica and backups", async (t) => {
  const claim = { metadata: { namespace: 'shop', name: 'db', uid: 'c' }, spec: { volumeName: 'v' } }
  const judge = (saved?: object, nodes?: object, wantsBackups = true): string => {
    const annotations = saved && { [VOLUME_MARKS.saved]: JSON.stringify({ backup: 'b', ...saved }) }
    const spec = {
      claimRef: claim.metadata,
      csi: { driver: LOCAL_DRIVER },
      nodeAffinity: affinityTo('a'),
    }
    const volumes = [{ metadata: { name: 'v', uid: 'u', annotations }, spec }]
    const placed = { volumeUid: 'u', holder: 'a', receiver: 'b', epoch: 'e', replication: {} }
    const placements = nodes ? [{ spec: placed, status: { nodes } }] : []
    const claims = protectionsOf({ claims: [claim], volumes, placements } as never, NOW)
    return judgeClaims(claims, { wantsBackups, intervalMs: HOUR }, NOW).map(said).join()
  }
  const proven = { time: NOW - HOUR, provenAt: NOW - HOUR }
  t.match(judge(), /^warning: The claim shop.db has no backup. .* all its files/)
  t.match(judge(undefined, undefined, false), /^ok: The claim shop.db has no backup/)
  t.match(
    judge(proven),
    /^ok: The claim shop.db was backed up 60m ago, and passed .* 60m of writes since/,
  )
  t.match(judge({ time: NOW - HOUR }), /^warning: .* has not passed a trial restore/)
  t.match(
    judge({ ...proven, time: NOW - 3 * HOUR }),
    /^warning: The claim shop.db was backed up 3h ago/,
  )
  t.match(judge({ time: NOW, damage: 'torn' }), /^failure: .*\(torn\).* all its files/)
  const b = { has: 'copy' }
  t.match(
    judge(proven, { a: { epoch: 'e', term: 'b/1' }, b }),
    /the 10s of writes that its replica/,
  )
  t.match(judge(proven, { a: { copiedAt: NOW - 60_000 }, b }), /the 60s of writes that its replica/)
  t.match(judge(proven, { a: { copiedAt: NOW - 2 * HOUR }, b }), /60m of writes since its backup/)
  t.match(judge(undefined, { b }), /all its files/, 'a copy of an unknown age promises nothing')
})

void test('status names the backup of a trial restore, and warns if that store was empty', async (t) => {
  const bare = { place: '', time: NOW, storeProvenAt: NOW, damaged: 0, examples: [] }
  const proof = (place: string, hours: number, revision: number) => {
    const origin = {
      clusterId: 'a'.repeat(16),
      identity: undefined,
      time: NOW - hours * HOUR,
      revision,
    }
    return { ...bare, place, storeBackup: backupName(origin) }
  }
  const judge = (...proofs: (typeof bare)[]) => judgeProofs(proofs, true, NOW).map(said).join()
  const empty = proof('/auto', 9, 1)
  t.match(
    judge(bare, empty),
    /^warning: .* in .auto was taken 9h ago, when the store was still empty/,
  )
  t.match(judge(empty, proof('/mine', 5, 70)), /^ok: .* in .mine was taken 5h ago/)
  t.match(judge(bare), /^ok: .* trial restore 0s ago$/)
})
