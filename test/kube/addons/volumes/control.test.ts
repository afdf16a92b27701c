// What the control plane decides for local volumes. The simulator covers the nodes' protocol.
import { test } from 'tap'
import { chooseSnapshots } from '../../../../src/kube/insight/rewind/data.ts'
import { placer } from '../../../../src/kube/addons/local-volumes/control/placer.ts'
import { retention } from '../../../../src/kube/addons/local-volumes/control/retention.ts'
import {
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../../src/kube/api/generated/core.ts'
import {
  affinityTo,
  LOCAL_DRIVER,
  settingKey,
  VOLUME_MARKS,
} from '../../../../src/kube/api/objects/local-volumes.ts'
import type { KubeObject } from '../../../../src/kube/api/objects/resource.ts'
import { OUT_OF_SERVICE } from '../../../../src/kube/api/objects/taints.ts'
import { VolumePlacement } from '../../../../src/kube/api/objects/volume-placement.ts'
import { ApiRefusal } from '../../../../src/kube/client/api-client.ts'
import type { KubeClient } from '../../../../src/kube/client/kube-client.ts'
import type { ControllerTask } from '../../../../src/kube/client/runner/writes.ts'
import { actionsOf, ago, planOf, stored, writesOf } from '../../controllers/plan-fixtures.ts'
import { RESTORE_BUMP } from '../../../../src/base/backups/restore-bump.ts'

const TERM = 'b/15000/x'
const claimRef = { namespace: 'default', name: 'data', uid: 'first' }

const node = (name: string, type = 'Ready', spec = {}) =>
  stored(Node, {
    metadata: { name, annotations: { [VOLUME_MARKS.transfers]: 'true' } },
    spec,
    status: { conditions: [{ type, status: 'True' }], allocatable: { pods: '9' } },
  })
const claim = (uid: string, more = {}) =>
  stored(PersistentVolumeClaim, {
    metadata: { name: 'data', uid, ...more },
    spec: { volumeName: 'v' },
  })
const volume = (volumeHandle: string, phase: 'Bound' | 'Released', annotations = {}) =>
  stored(PersistentVolume, {
    metadata: { name: 'v', uid: 'v', annotations },
    spec: {
      claimRef,
      csi: { driver: LOCAL_DRIVER, volumeHandle },
      nodeAffinity: affinityTo('a'),
      persistentVolumeReclaimPolicy: 'Delete',
    },
    status: { phase, lastPhaseTransitionTime: ago(60) },
  })
const pod = (more = {}) =>
  stored(Pod, {
    metadata: { name: 'db' },
    spec: {
      nodeName: 'a',
      containers: [],
      volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }],
      ...more,
    },
  })

function placement(a: object, b: object): KubeObject {
  const replication = { leaseMs: 15_000, copyAgeMsMax: 300_000, snapshotMs: 60_000 }
  const spec = {
    volumeUid: 'v',
    handle: 'btrfs_v',
    claim: claimRef,
    binding: { claim: 'default/data', since: 1 },
    replication,
    holder: 'a',
    receiver: 'b',
    epoch: '1',
    revision: 1,
  }
  const nodes = { a: { epoch: '1', has: 'files', ...a }, b: { has: 'copy', ...b } }
  const object = {
    ...VolumePlacement,
    metadata: volume('', 'Bound').metadata,
    spec,
    status: { nodes },
  }
  return object
}

void test('a released volume is retained for its restored claim, unless disk space is low', async (t) => {
  const kept = volume('v', 'Released')
  const space = (age: number) =>
    stored(Namespace, { metadata: { name: 'default', creationTimestamp: ago(age) } })
  const pooled = volume('btrfs_v', 'Released')
  for (const [what, objects, verb] of [
    ['no claim', [kept], 'expire'],
    ['the restored claim', [kept, claim('second'), space(99)], 'update'],
    ['a claim in a later namespace', [kept, claim('second'), space(9)], 'expire'],
    ['a claim of another name', [kept, claim('second', { name: 'mine' }), space(99)], 'expire'],
    ['a short disk', [kept, node('a', 'DiskPressure')], 'delete'],
    ['a short pool', [pooled, placement({ isShort: true }, {})], 'delete'],
    [
      'shortages that it would not end',
      [pooled, node('a', 'DiskPressure'), placement({}, { isShort: true })],
      'expire',
    ],
  ] as const) {
    t.match(actionsOf(planOf(retention, objects)).join(), verb, what)
  }
  t.strictSame(
    planOf(retention, [volume('v', 'Released', { [settingKey('erase-at-once')]: 'true' })]),
    {},
  )

  const [expire] = writesOf(planOf(retention, [kept])) as ControllerTask[]
  for (const [status, resourceVersion, outcome] of [
    [200, '9', 'stays'],
    [503, '9', 'stays'],
    [410, '9', 'is deleted'],
    [410, String(9 + RESTORE_BUMP), 'is marked'],
  ] as const) {
    let seen = 'stays'
    const call = async () => status === 200 || Promise.reject(new ApiRefusal('', '', status))
    const client = {
      api: { call },
      list: async () => ({ resourceVersion }),
      delete: async () => (seen = 'is deleted'),
      patch: async () => (seen = 'is marked'),
    }
    await expire?.run(client as unknown as KubeClient, () => {}).catch(String)
    t.equal(seen, outcome, `its past is answered with ${status} at revision ${resourceVersion}`)
  }
  const marked = volume('v', 'Released', { [VOLUME_MARKS.kept]: 'a restore' })
  t.strictSame(planOf(retention, [marked, node('a', 'DiskPressure')]), {}, 'a marked one stays')
})

void test('a volume fails over only if that is safe and a pod can follow, or reports why not', async (t) => {
  const expired = placement({ term: TERM }, { expired: TERM })
  const off = node('a', 'Down', { taints: [{ key: OUT_OF_SERVICE, effect: 'NoExecute' }] })
  const down = node('a', 'Down')
  for (const [what, objects, expected] of [
    ['an expired term', [expired, down, pod()], '"holder":"b"'],
    [
      'an earlier term',
      [placement({ term: TERM }, { expired: 'b/15000/w' }), down, pod()],
      '"Current"',
    ],
    ['no pod', [expired, down], 'takes over when a pod can use it'],
    [
      'a pod that cannot follow',
      [expired, down, pod({ nodeSelector: { gpu: '1' } })],
      'its node selector',
    ],
    ['an old copy', [placement({ copiedAt: 1000 }, {}), down, pod()], /is from 1970.*taint it/],
    [
      'an old copy of a node that is off',
      [placement({}, { time: 1000 }), off, pod()],
      '"holder":"b"',
    ],
    [
      'no copy',
      [placement({}, { has: undefined, refusal: 'no btrfs' }), off],
      'b cannot take it: no btrfs',
    ],
  ] as const) {
    const plan = planOf(placer, [volume('btrfs_v', 'Bound'), claim('first'), node('b'), ...objects])
    t.match(JSON.stringify(plan), expected, what)
  }
})

void test('a lost volume replica is recreated on another node, but not after a short outage', async (t) => {
  const usual = [volume('btrfs_v', 'Bound'), claim('first'), node('a'), node('c')]
  const isReplaced = (objects: readonly KubeObject[], afterMs: number) => {
    const { memory } = planOf(placer, [...usual, ...objects], { monotonic: 0 })
    const plan = planOf(placer, [...usual, ...objects], { monotonic: afterMs, memory })
    return JSON.stringify(writesOf(plan)).includes('"receiver":"c"')
  }
  t.notOk(isReplaced([placement({}, {}), node('b')], 1e6))
  t.notOk(isReplaced([placement({}, {}), node('b', 'Down')], 100_000))
  t.ok(isReplaced([placement({}, {}), node('b', 'Down')], 200_000))
  t.ok(isReplaced([placement({}, {})], 0), 'a removed node')
  t.ok(isReplaced([placement({}, { has: undefined, refusal: 'full' }), node('b')], 0))
  t.ok(isReplaced([placement({ unreached: 'b' }, { has: undefined }), node('b')], 20_000))
})

void test('a rewind picks the latest time that the snapshots of all volumes cover', async (t) => {
  const having = (...times: readonly number[]) =>
    claim('u', { annotations: { [VOLUME_MARKS.history]: JSON.stringify({ everyMs: 60, times }) } })
  const claims = [having(60), having(120, 180, 205), claim('plain')]
  t.match(chooseSnapshots(claims, 170), {
    time: 120,
    files: [{ snapshot: 60 }, { snapshot: 120 }],
    left: [/no snapshots/],
  })
  t.match(chooseSnapshots(claims, 205), { time: 205 }, 'an undo is not rounded')
  t.throws(() => chooseSnapshots([having(120)], 119), /no snapshot of that time; its earliest/)
})
