// One fault at a time on a real API server: `status`, `why` and the metrics must name it alike.
import { text } from 'node:stream/consumers'
import t, { test } from 'tap'
import { clusterFindings, survey, withFindings } from '../../../src/kube/insight/why/index.ts'
import { Lease } from '../../../src/kube/api/generated/coordination.ts'
import { ConfigMap, Event, Node } from '../../../src/kube/api/generated/core.ts'
import { PersistentVolumeClaim } from '../../../src/kube/api/generated/core.ts'
import { extended, stopped } from '../../../src/kube/client/heartbeat.ts'
import { httpTransport } from '../../../src/kube/client/http/http-transport.ts'
import { judgeCluster } from '../../../src/kube/health/cluster.ts'
import { judgeQuorum } from '../../../src/store/health/quorum.ts'
import { readCluster } from '../../../src/kube/health/read.ts'
import { promptly } from '../../harness/until.ts'
import { startSecure } from '../control-plane/secure-control-plane.ts'
import { notChecked } from '../../../src/base/health/finding.ts'

t.setTimeout(180_000)
const rig = await startSecure(t, [])
const { admin } = rig
const send = httpTransport(
  rig.access(await rig.authority.issue({ name: 'scraper', groups: ['system:masters'] })),
)
const present = () => ({ now: Date.now(), isClusterTime: true })
const READY = { type: 'Ready', status: 'True' } as const
const STATUS = { subresource: 'status' }
const NODE = { name: 'n1' }
const CLAIM = { namespace: 'default', name: 'data' }
const LEASE = { namespace: 'kube-node-lease', name: 'n1' }
const INVENTORY = { namespace: 'kube-system', name: 'inventory' }

async function scraped() {
  const signal = AbortSignal.timeout(10_000)
  const { body } = await send({ method: 'GET', path: '/metrics', headers: {}, signal })
  return [...(await text(body)).matchAll(/^keelson_finding\{code="(\w+)"/gm)].map(
    ([, code]) => code,
  )
}

async function why(ofStore = [] as Parameters<typeof withFindings>[2], client = admin) {
  return withFindings(await survey(client, {}), await clusterFindings(client, present()), ofStore)
}

const setConditions = (...conditions: object[]) =>
  admin.update(Node, { metadata: NODE, status: { conditions } } as never, 'status')
const annotate = (key: string, value: string | null) =>
  admin.patch(Node, NODE, { metadata: { annotations: { [key]: value } } })
const setClaim = (conditions: object[] | null) =>
  admin.patch(PersistentVolumeClaim, CLAIM, { status: { conditions } }, STATUS)
const condition = (type: string) =>
  [() => setConditions(READY, { type, status: 'True', message: 'm' })] as const

/** By its code: how a fault shows in the objects, and how that is undone. */
const FAULTS: Record<string, readonly [() => Promise<unknown>, (() => Promise<unknown>)?]> = {
  NodeNotReady: [() => setConditions({ type: 'Ready', status: 'False', message: 'no runtime' })],
  MemoryPressure: condition('MemoryPressure'),
  DiskPressure: condition('DiskPressure'),
  DiskFilling: condition('DiskFilling'),
  PodNetworkDegraded: condition('PodNetworkDegraded'),
  'NodeSilent by its heartbeats': [
    () => {
      const now = new Date().toISOString().replace('Z', '000Z')
      const plain = { metadata: LEASE, spec: { leaseDurationSeconds: 40 } } as Lease
      return admin.create(Lease, stopped(extended(plain, now, 'beat'), now))
    },
    () => admin.delete(Lease, LEASE),
  ],
  'NodeSilent by its peers': [
    () =>
      admin.create(Event, {
        metadata: { namespace: 'default', name: 'silent' },
        involvedObject: { kind: 'Node', ...NODE },
        reason: 'NodeSilent',
        lastTimestamp: new Date().toISOString(),
      }),
    () => admin.delete(Event, { namespace: 'default', name: 'silent' }),
  ],
  NetworkRestored: [
    () =>
      admin.create(Event, {
        metadata: { namespace: 'default', name: 'restored' },
        involvedObject: { kind: 'Node', ...NODE },
        type: 'Warning',
        reason: 'NetworkRestored',
        lastTimestamp: new Date().toISOString(),
      }),
    () => {
      const lastTimestamp = new Date(Date.now() - 61_000).toISOString()
      return admin.patch(Event, { namespace: 'default', name: 'restored' }, { lastTimestamp })
    },
  ],
  VolumePoolLost: [
    () => annotate('local.csi.keelson.io/lost-pool', '/pool.img'),
    () => annotate('local.csi.keelson.io/lost-pool', null),
  ],
  SettingNotFollowed: [
    () => annotate('keelson.io/settings', '{"problem":"it cannot take backups"}'),
    () => annotate('keelson.io/settings', null),
  ],
  WritesLost: [
    () => setClaim([{ type: 'WritesLost', status: 'True', message: 'm' }]),
    () => setClaim(null),
  ],
  ManifestsNotApplied: [
    () =>
      admin.create(ConfigMap, {
        metadata: { ...INVENTORY, labels: { 'keelson.io/manifests': 'a' } },
        data: { source: '/manifests', problems: 'a.yaml is broken' },
      }),
    () => admin.delete(ConfigMap, INVENTORY),
  ],
}

await admin.create(Node, { metadata: NODE, status: { conditions: [READY] } })
await admin.create(PersistentVolumeClaim, {
  metadata: CLAIM,
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
})

for (const [name, [begin, end = () => setConditions(READY)]] of Object.entries(FAULTS)) {
  await test(`status, why and the metrics all report ${name}, until it is resolved`, async (t) => {
    const [code] = name.split(' ')
    await begin()
    const found = judgeCluster(await readCluster(admin), present())
    t.match(found, { length: 1, 0: { code } }, 'status')
    const same = (await why()).findings?.filter((one) => one.code === code)
    t.match(same, { length: 1, 0: { summary: found[0]?.message, subject: found[0]?.subject } })
    await promptly('the metrics have it', async () => (await scraped()).join() === code)
    await end()
    t.same(judgeCluster(await readCluster(admin), present()), [])
    t.notOk((await why()).findings?.some((one) => one.code === code))
    await promptly('the metrics are clean', async () => (await scraped()).length === 0)
  })
}

await test("keelson why lists the store's problems, or says that it did not check the store", async (t) => {
  await admin.delete(PersistentVolumeClaim, CLAIM)
  const up = { name: 'm', endpoint: '', isLearner: false, status: { leader: 1n } as never }
  const atRisk = judgeQuorum([up, up, { ...up, status: undefined as never }], true)
  t.match(await why([atRisk]), { verdict: 'finding', code: 'QuorumAtRisk' })
  t.match(await why([judgeQuorum([up, up], true)]), { verdict: 'healthy' }, 'both members work')
  t.match(await why([notChecked('backups', 'timeout')]), { verdict: 'undecided' })
  const blind = withFindings(await survey(admin, {}), [], undefined)
  t.match(blind, { verdict: 'healthy' })
  t.match(blind.unchecked?.join(), /the store's members/)
})

await test("a wrong clock on the user's computer does not get a node reported as silent", async (t) => {
  const renewTime = new Date().toISOString().replace('Z', '000Z')
  await admin.create(Lease, { metadata: LEASE, spec: { renewTime, leaseDurationSeconds: 40 } })
  const objects = await readCluster(admin)
  const now = Date.now() + 3_600_000
  t.same(judgeCluster(objects, { now, isClusterTime: false }), [])
  t.match(judgeCluster(objects, { now, isClusterTime: true }), [{ code: 'NodeSilent' }])
  const leases = objects.leases.map((lease) => extended(lease, renewTime, 'beat'))
  const beating = judgeCluster({ ...objects, leases }, { now, isClusterTime: true })
  t.same(beating, [], "nor does a member's, while the node sends heartbeats")
})
