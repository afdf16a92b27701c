// What a rewind writes, as a table: objects as they were and as they are in, steps out.
import { test } from 'tap'
import { decide } from '../../../../src/kube/insight/rewind/decide.ts'
import { labelOf, type RewindDecision } from '../../../../src/kube/insight/rewind/step.ts'
import type { RewindStorageState } from '../../../../src/kube/insight/rewind/volumes.ts'
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../src/kube/api/generated/core.ts'
import type { KubeObject } from '../../../../src/kube/api/objects/resource.ts'
import { fieldLines } from '../../../../src/kube/insight/rewind/field-lines.ts'

const CONTROLLER = 'kube-controller-manager'
const NO_STORAGE: RewindStorageState = {
  claims: [],
  unlisted: [],
  owners: [],
  untraced: [],
  volumes: new Map(),
}

function object(type: string, fields = {}, metadata = {}): KubeObject {
  const [apiVersion, kind] = type.split(' ')
  const meta = { name: 'a', namespace: 'shop', uid: kind, ...metadata }
  return {
    apiVersion,
    kind,
    metadata: meta,
    spec: {},
    status: {},
    ...fields,
  } as unknown as KubeObject
}

function managed(...entries: readonly (readonly [string, object])[]): object {
  return { managedFields: entries.map(([manager, fieldsV1]) => ({ manager, fieldsV1 })) }
}

function rewind(past?: KubeObject, live?: KubeObject, storage = NO_STORAGE): RewindDecision {
  const { apiVersion = '', kind = '' } = past ?? live ?? {}
  const resource = { apiVersion, kind, plural: '', isNamespaced: true }
  return decide([{ resource, name: 'a', past, live }], storage)
}

function outline({ steps, notes }: RewindDecision): string {
  const verbs = steps.map((step) => {
    return `${step.wanted ? (step.live ? 'update' : 'create') : 'delete'} ${labelOf(step)}`
  })
  return [...verbs, ...notes.map(({ type, text }) => `${type}: ${text}`)].join('; ')
}

const claim = (metadata = {}): PersistentVolumeClaim =>
  object(
    'v1 PersistentVolumeClaim',
    { spec: { volumeName: 'disk' } },
    metadata,
  ) as PersistentVolumeClaim

function volume(policy: string, claimRef?: object): PersistentVolume {
  const spec = { persistentVolumeReclaimPolicy: policy, ...(claimRef && { claimRef }) }
  return object('v1 PersistentVolume', { spec }, { name: 'disk' }) as PersistentVolume
}

function stored(
  disk: PersistentVolume | 'gone' | undefined,
  claims = [claim()],
): RewindStorageState {
  return { ...NO_STORAGE, claims, volumes: new Map(disk ? [['disk', disk]] : []) }
}

void test('rewind leaves the fields and objects that controllers wrote unchanged', async (t) => {
  const user = ['kubectl', { 'f:spec': { 'f:paused': {} } }] as const
  const scaler = [CONTROLLER, { 'f:spec': { 'f:replicas': {} } }] as const
  const counter = [CONTROLLER, { 'f:metadata': { 'f:annotations': { 'f:revision': {} } } }] as const
  const past = object('apps/v1 Deployment', { spec: { replicas: 2 } }, managed(user))
  const live = object(
    'apps/v1 Deployment',
    { spec: { replicas: 9, paused: true } },
    { annotations: { revision: '4', note: 'new' }, ...managed(user, scaler, counter) },
  )
  t.strictSame(rewind(past, live).steps[0]?.wanted, {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'a', namespace: 'shop', annotations: { revision: '4' } },
    spec: { replicas: 9 },
  })
  const owned = object('v1 Pod', {}, { ownerReferences: [{ kind: 'ReplicaSet' }] })
  for (const made of [
    owned,
    object('v1 Endpoints', {}, managed([CONTROLLER, {}])),
    object('v1 Secret', {}, managed(['keelson-mesh', {}])),
    object('v1 ServiceAccount', { spec: undefined }, { name: 'default' }),
    claim({ ownerReferences: [{ kind: 'Pod' }] }),
  ]) {
    t.equal(outline(rewind(made)) + outline(rewind(undefined, made)), '', made.kind)
  }
})

void test('rewind restores an owned object unless a controller would recreate it', async (t) => {
  const owned = (
    type: string,
    ownerType: string,
    controller: boolean,
    fields = {},
    uid = 'old',
  ) => {
    const [apiVersion, kind] = ownerType.split(' ')
    const ownerReferences = [{ apiVersion, kind, name: 'a', uid: 'gone', controller }]
    return object(type, fields, { ownerReferences, uid })
  }
  const owners = [object('ex.test/v2 Vm'), object('apps/v1 Deployment')]
  const outcome = (past: KubeObject, live?: KubeObject): string => {
    const resource = {
      apiVersion: past.apiVersion,
      kind: past.kind,
      plural: '',
      isNamespaced: true,
    }
    const decision = decide([{ resource, name: 'a', past, live }], NO_STORAGE, { owners })
    return outline(decision) + (decision.steps[0]?.owners?.length ? ' with its owner' : '')
  }
  const vm = 'ex.test/v1 Vm'
  t.equal(outcome(owned('v1 Service', vm, false)), 'create service/a with its owner')
  t.equal(
    outcome(owned('v1 Service', 'apps/v1 Deployment', true)),
    'create service/a with its owner',
  )
  t.equal(outcome(owned('v1 Namespace', vm, true)), 'create namespace/a with its owner')
  t.equal(
    outcome(owned('v1 PersistentVolumeClaim', vm, true)),
    'create persistentvolumeclaim/a with its owner',
  )
  t.match(outcome(owned('v1 Service', vm, true)), /^left: service.a is left to the operator/)
  const secrets = { apiVersion: 'v1', kind: 'Secret', plural: '', isNamespaced: true }
  const copied = decide(
    [{ resource: secrets, name: 'a', past: owned('v1 Secret', vm, true), live: undefined }],
    NO_STORAGE,
    {
      owners: [object('ex.test/v1 Vm', {}, { namespace: undefined })],
      isCopy: true,
    },
  )
  t.match(
    outline(copied),
    /^create secret.a; left: .* without its owner vm.a/,
    "a copy gets no owner of the original's",
  )
  t.notMatch(JSON.stringify(copied.steps.map(({ wanted, owners }) => [wanted, owners])), 'Vm')
  t.notOk(copied.notes.some(({ isGap }) => isGap))
  t.equal(outcome(owned('apps/v1 ReplicaSet', 'apps/v1 Deployment', true)), '')
  const secret = (password: string, uid: string) =>
    owned('v1 Secret', vm, true, { data: { password } }, uid)
  t.equal(outcome(secret('a', 'old'), secret('b', 'regenerated')), 'update secret/a')
  t.match(outcome(secret('a', 'old'), secret('b', 'old')), /^left: secret.a keeps its new values/)
})

void test('rewind does not restore assigned fields such as nodeName, clusterIP or Job selectors', async (t) => {
  const labels = { 'controller-uid': 'old', app: 'x' }
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels } } }
  t.strictSame(rewind(object('batch/v1 Job', { spec })).steps[0]?.wanted?.['spec'], {
    template: { metadata: { labels: { app: 'x' } } },
  })
  const status = { conditions: [{ type: 'Complete', status: 'True' }] }
  const done = object('batch/v1 Job', { spec, status })
  t.equal(outline(rewind(done)), 'left: job/a had finished, and is not run again')
  const pod = object('v1 Pod', { spec: { nodeName: 'n', hostname: 'h' } })
  t.strictSame(rewind(pod).steps[0]?.wanted?.['spec'], { hostname: 'h' })
  const service = (clusterIP: string) => object('v1 Service', { spec: { clusterIP } })
  t.equal(outline(rewind(service('10.0.0.5'), service('10.0.0.6'))), '')
})

void test('rewind rebinds a deleted claim to its volume only if that is safe', async (t) => {
  const own = { namespace: 'shop', name: 'a', uid: 'old' }
  const restored = (disk?: PersistentVolume | 'gone') => rewind(claim(), undefined, stored(disk))
  const rebound = restored(volume('Retain', own))
  t.equal(outline(rebound), 'update persistentvolume/disk; create persistentvolumeclaim/a')
  t.strictSame(
    rebound.steps.map(({ wanted }) => wanted?.['spec']),
    [
      { persistentVolumeReclaimPolicy: 'Retain', claimRef: { namespace: 'shop', name: 'a' } },
      { volumeName: 'disk' },
    ],
  )
  const losses = {
    'is gone': 'gone',
    'is being deleted': volume('Delete', own),
    'belongs to the claim other/a now': volume('Retain', { ...own, namespace: 'other' }),
  } as const
  for (const [why, disk] of Object.entries(losses)) {
    const decision = restored(disk)
    t.match(outline(decision), new RegExp(`^create persistentvolumeclaim/a; lost: .* ${why}`))
    t.strictSame(decision.steps[0]?.wanted?.['spec'], {})
  }
  t.match(outline(restored()), /^create persistentvolumeclaim\/a; left: .* you may not read/)
})

void test('rewind skips any write that would delete a volume', async (t) => {
  const doomed = volume('Delete')
  const removed = (live: KubeObject, storage: RewindStorageState) =>
    outline(rewind(undefined, live, storage))
  const namespace = object('v1 Namespace', {}, { name: 'shop', namespace: undefined })
  const database = object('example.com/v1 Database')
  const set = object('apps/v1 StatefulSet', {}, { ownerReferences: [{ uid: 'Database' }] })
  const ofSet = claim({ ownerReferences: [{ uid: 'StatefulSet' }] })
  for (const live of [claim(), namespace, database]) {
    const withVolume = (disk?: PersistentVolume) => ({ ...stored(disk, [ofSet]), owners: [set] })
    t.match(removed(live, withVolume(doomed)), /^left: .* the volume disk would be deleted/)
    t.match(removed(live, withVolume()), /^left: .* may not read whether disk is retained/)
    t.match(removed(live, withVolume(volume('Retain'))), /^delete /)
  }
  t.match(removed(database, { ...NO_STORAGE, claims: undefined }), /^left: .* may not list/)
  t.match(removed(object('v1 ConfigMap'), stored(doomed)), /^delete /)
  t.match(removed(volume('Retain'), NO_STORAGE), /^left: /)
  const snapshot = object('snapshot.storage.k8s.io/v1 VolumeSnapshot')
  t.match(removed(namespace, { ...NO_STORAGE, owners: [snapshot] }), /^left: .*VolumeSnapshot/)

  const released = volume('Retain', { name: 'gone', uid: 'old' })
  t.equal(outline(rewind(doomed, released)), '', 'a volume stays retained')
  const { wanted } = rewind(volume('Delete', { name: 'c', uid: 'old' })).steps[0] ?? {}
  t.strictSame(wanted?.['spec'], { ...doomed.spec, claimRef: { name: 'c' } })

  const sized = (replicas: number, whenScaled: string) =>
    object('apps/v1 StatefulSet', {
      spec: { replicas, persistentVolumeClaimRetentionPolicy: { whenScaled } },
    })
  t.match(outline(rewind(sized(1, 'Delete'), sized(3, 'Delete'))), /^left: .* delete their claims/)
  t.match(outline(rewind(sized(1, 'Retain'), sized(3, 'Delete'))), /^update /)
  t.match(outline(rewind(sized(5, 'Delete'), sized(3, 'Delete'))), /^update /)
})

void test('rewind does not recreate a StatefulSet while one of its claims is being deleted', async (t) => {
  const volumeClaimTemplates = [{ metadata: { name: 'd' } }]
  const set = object('apps/v1 StatefulSet', { spec: { volumeClaimTemplates } })
  const beside = (name: string) =>
    outline(rewind(set, undefined, stored('gone', [claim({ name, deletionTimestamp: 'now' })])))
  t.match(beside('d-a-0'), /^left: .* its claim d-a-0 is being deleted/)
  t.equal(beside('d-a-1-0'), 'create statefulset/a')
})

void test('rewind restores a claim that was already terminating at the target revision', async (t) => {
  const held = claim({ deletionTimestamp: 'then' })
  const storage = stored(volume('Retain'))
  t.equal(outline(rewind(held, undefined, storage)), 'create persistentvolumeclaim/a')
  t.equal(outline(rewind(held, held, storage)), '')
  t.equal(outline(rewind(object('v1 ConfigMap', {}, { deletionTimestamp: 'then' }))), '')
})

void test("rewind's field diff shows every change, also in long or multi-line values", async (t) => {
  const lines = (before: string, after: string) => fieldLines({ path: 'a', before, after })
  const settings = (auth: boolean, port: number): string =>
    `auth:\n  enabled: ${auth}\ndebug:\n  enabled: ${!auth}\nport: ${port}`
  t.strictSame(lines(settings(true, 80), settings(false, 81)).slice(1), [
    '    auth:',
    '  -   enabled: true',
    '  +   enabled: false',
    '    debug:',
    '  -   enabled: false',
    '  - port: 80',
    '  +   enabled: true',
    '  + port: 81',
  ])
  t.strictSame(lines('a\nb\n', 'new\na\nb\n').slice(1), ['  + new', '    a', '    b'])

  const many = (mark: string): string => Array.from({ length: 40 }, (_, at) => mark + at).join('\n')
  t.equal(lines(many('a'), many('b')).length, 81, 'of many lines')
  t.strictSame(lines(`${many('a')}\nx`, `${many('a')}\ny`).slice(1), [
    '  @@ line 39',
    '    a38',
    '    a39',
    '  - x',
    '  + y',
  ])
  const long = 'x'.repeat(100)
  t.match(lines(`${long}1${long}`, `${long}2${long}`), [/^a: \.{3}x+1x+\.{3} -> \.{3}x+2x+\.{3}$/])
  t.match(lines(`a\n${long}1`, `a\n${long}2`).slice(2), [/x1$/, /x2$/], 'late in a long line')
  t.match(lines('a', 'a\n').join(), 'No newline')
})
