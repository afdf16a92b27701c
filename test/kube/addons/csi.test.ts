import { test, type Test } from 'tap'
import { CSI_ADDON_CONTROLLERS } from '../../../src/kube/addons/csi-controllers/controllers.ts'
import { nodeForVolume } from '../../../src/kube/addons/csi-controllers/drivers.ts'
import { reclaimer } from '../../../src/kube/addons/csi-controllers/reclaimer.ts'
import { secretReference } from '../../../src/kube/addons/csi-controllers/secrets.ts'
import {
  Event,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Secret,
} from '../../../src/kube/api/generated/core.ts'
import {
  CSIDriver,
  CSINode,
  StorageClass,
  VolumeAttachment,
} from '../../../src/kube/api/generated/storage.ts'
import { CSI_CONTROLLERS } from '../../../src/kube/api/objects/csi.ts'
import type { Draft, KubeObject } from '../../../src/kube/api/objects/resource.ts'
import { STORAGE_CONTROLLERS } from '../../../src/kube/controllers/storage/index.ts'
import { CsiError, inProcess, type CsiMethod } from '../../../src/kube/csi-protocol/driver.ts'
import type { CreateVolumeRequest } from '../../../src/kube/csi-protocol/generated/messages.ts'
import { runScheduler } from '../../../src/kube/scheduler/scheduler.ts'
import type { JsonObject } from '../../../src/proto/index.ts'
import { promptly } from '../../harness/until.ts'
import { runEach, startWorld } from '../../harness/api/world.ts'
import { actionsOf, ago, planOf, stored, viewWith } from '../controllers/plan-fixtures.ts'
import { at } from '../scheduler/scheduling-api.ts'
import { csiNode, mounting, node, volume } from '../scheduler/objects.ts'

const DRIVER = 'disk.test'
const KEY = 'disk.test/node'
const NODE_LOCAL = {
  metadata: { name: DRIVER, annotations: { [CSI_CONTROLLERS]: 'node-local' } },
  spec: {},
}
const RPCS = [
  'CREATE_DELETE_VOLUME',
  'PUBLISH_UNPUBLISH_VOLUME',
  'CLONE_VOLUME',
  'EXPAND_VOLUME',
] as const

/** The drivers of all nodes. A volume's id is `NODE/NAME`. */
class FakeDisks {
  readonly volumes = new Map<string, CreateVolumeRequest>()
  readonly attached = new Set<string>()
  /** The first answer to a request with the parameter `slow` is lost, when this resolves. */
  readonly slow = Promise.withResolvers<void>()

  on(nodeName: string) {
    return inProcess({
      ControllerGetCapabilities: () => ({ capabilities: RPCS.map((type) => ({ rpc: { type } })) }),
      CreateVolume: async (request) => {
        const { name, parameters, volumeContentSource: contentSource } = request
        if (parameters?.['full'] === nodeName) throw new CsiError('ResourceExhausted', 'no room')
        const volumeId = `${nodeName}/${name}`
        const isNew = !this.volumes.has(volumeId)
        this.volumes.set(volumeId, request)
        if (isNew && parameters?.['slow']) {
          await this.slow.promise
          throw new CsiError('DeadlineExceeded', 'too slow')
        }
        return {
          volume: {
            volumeId,
            contentSource,
            accessibleTopology: [{ segments: { [KEY]: nodeName } }],
          },
        }
      },
      DeleteVolume: ({ volumeId = '' }) => {
        if (volumeId.startsWith(nodeName)) this.volumes.delete(volumeId)
        return {}
      },
      ControllerPublishVolume: ({ volumeId, nodeId }) => {
        this.attached.add(`${volumeId} ${nodeId}`)
        return { publishContext: { lun: '3' } }
      },
      ControllerUnpublishVolume: ({ volumeId, nodeId }) => {
        this.attached.delete(`${volumeId} ${nodeId}`)
        return {}
      },
      ControllerExpandVolume: ({ capacityRange: { requiredBytes = 0 } = {} }) => {
        if (requiredBytes > 2 ** 40) throw new CsiError('OutOfRange', 'too large')
        return { capacityBytes: requiredBytes, nodeExpansionRequired: requiredBytes > 2 ** 33 }
      },
    })
  }
}

/** An API server with the storage controllers, the scheduler and two nodes without agents. */
async function start(t: Test) {
  const disks = new FakeDisks()
  const world = await startWorld(t, {
    through: (api) => ({
      watch: (...all) => api.watch(...all),
      call: (...all) => {
        const [, nodeName, method] =
          /nodes\/(\w+)\/proxy\/csi\/disk.test\/(\w+)$/.exec(all[1]) ?? []
        if (nodeName === undefined) return api.call(...all)
        return disks
          .on(nodeName)
          .call(method as CsiMethod, all[2] as object)
          .then(
            (response) => ({ response }) as JsonObject,
            ({ code, message }: CsiError) => ({ error: { code, message } }),
          )
      },
    }),
  })
  const { client, informers } = world
  await client.create(CSIDriver, NODE_LOCAL)
  for (const name of ['n1', 'n2']) {
    await client.create(Node, {
      metadata: { name, labels: { [KEY]: name } },
      status: node(name).status,
    })
    await client.patch(Node, { name }, { spec: { taints: null } })
    const drivers = [{ name: DRIVER, nodeID: `id-${name}`, topologyKeys: [KEY] }]
    await client.create(CSINode, { metadata: { name }, spec: { drivers } })
  }
  runEach(world, ...STORAGE_CONTROLLERS, ...CSI_ADDON_CONTROLLERS)
  runScheduler(world, { holder: 'one' })
  const events = informers.of(Event).cache
  const claimOf = (name: string) => informers.of(PersistentVolumeClaim).cache.get(`default/${name}`)
  const addClaim = (name: string, spec: Draft<PersistentVolumeClaim['spec']> = {}) =>
    client.create(PersistentVolumeClaim, {
      metadata: at(name),
      spec: {
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1Gi' } },
        storageClassName: name,
        ...spec,
      },
    })
  return {
    client,
    disks,
    claimOf,
    addClaim,
    /** Creates a class, and a claim of the same name. */
    add: async (name: string, fields: Draft<StorageClass> = {}) => {
      await client.create(StorageClass, { metadata: { name }, provisioner: DRIVER, ...fields })
      return addClaim(name)
    },
    addPod: (name: string, spec: Draft<Pod['spec']> = {}) =>
      client.create(Pod, {
        metadata: at(name),
        spec: { containers: [{ name: 'c', image: 'web' }], ...mounting(name), ...spec },
      }),
    volumeOf: async (name: string) => {
      await promptly(`${name} is bound`, () => claimOf(name)?.status.phase === 'Bound')
      const ref = { name: claimOf(name)?.spec.volumeName ?? '' }
      return promptly('it has a volume', () => client.get(PersistentVolume, ref))
    },
    eventOf: async (name: string, reason: string) =>
      (
        await promptly(`${name} has the Event ${reason}`, () =>
          events.list().find((one) => one.involvedObject.name === name && one.reason === reason),
        )
      ).message,
    gone: ({ metadata }: PersistentVolume) =>
      promptly('the volume is gone', async () => !(await client.get(PersistentVolume, metadata))),
  }
}

void test("the CSI controllers provision, attach, expand and delete a node-local driver's volumes", async (t) => {
  const { client, disks, claimOf, add, addClaim, addPod, volumeOf, eventOf, gone } = await start(t)
  const handleOf = async (name: string) => (await volumeOf(name)).spec.csi?.volumeHandle ?? ''
  const remove = (name: string) => client.delete(PersistentVolumeClaim, at(name))
  const delayed = { volumeBindingMode: 'WaitForFirstConsumer' } as const
  t.jobs = 8

  void t.test(
    "a CSI volume is created on its pod's node, then attached, detached and deleted",
    async (t) => {
      await client.create(Secret, { metadata: at('life-key'), stringData: { key: 'x' } })
      const parameters = {
        tier: 'gold',
        'csi.storage.k8s.io/fstype': 'xfs',
        'csi.storage.k8s.io/provisioner-secret-name': '${pvc.name}-key',
        'csi.storage.k8s.io/provisioner-secret-namespace': '${pvc.namespace}',
      }
      await add('life', { ...delayed, parameters, mountOptions: ['noatime'] })
      await addPod('life', { nodeSelector: { [KEY]: 'n2' } })
      const made = await volumeOf('life')
      const handle = `n2/${made.metadata.name}`
      t.match(made.spec, {
        csi: { volumeHandle: handle, fsType: 'xfs' },
        mountOptions: ['noatime'],
      })
      const topologies = [{ segments: { [KEY]: 'n2' } }]
      t.strictSame(disks.volumes.get(handle), {
        name: made.metadata.name,
        capacityRange: { requiredBytes: 2 ** 30 },
        volumeCapabilities: [
          {
            mount: { fsType: 'xfs', mountFlags: ['noatime'] },
            accessMode: { mode: 'SINGLE_NODE_WRITER' },
          },
        ],
        parameters: { tier: 'gold' },
        accessibilityRequirements: { requisite: topologies, preferred: topologies },
        secrets: { key: 'x' },
      })
      await eventOf('life', 'SuccessfulAttachVolume')
      t.ok(disks.attached.has(`${handle} id-n2`))
      const { items } = await client.list(VolumeAttachment)
      t.match(
        items.find(({ spec }) => spec.source.persistentVolumeName === made.metadata.name)?.status,
        { attachmentMetadata: { lun: '3' } },
      )
      await remove('life')
      await client.delete(Pod, at('life'), { gracePeriodSeconds: 0 })
      await gone(made)
      t.notOk(disks.attached.has(`${handle} id-n2`) || disks.volumes.has(handle))
    },
  )

  void t.test('a claim deleted while CreateVolume times out leaks no volume', async (t) => {
    const { metadata } = await add('lost', { parameters: { slow: 'yes' } })
    const made = () => [...disks.volumes.keys()].filter((id) => id.endsWith(metadata.uid))
    await promptly('the driver works', () => made().length)
    await remove('lost')
    disks.slow.resolve()
    await promptly('all is gone', () => !claimOf('lost') && made().length === 0)
    t.match(await eventOf('lost', 'ProvisioningFailed'), 'code = DeadlineExceeded')
  })

  void t.test(
    'a CSI volume with the Retain policy is kept until the policy becomes Delete',
    async (t) => {
      const allowedTopologies = [{ matchLabelExpressions: [{ key: KEY, values: ['n1'] }] }]
      await add('kept', { reclaimPolicy: 'Retain', allowedTopologies })
      const made = await volumeOf('kept')
      await remove('kept')
      await promptly(
        'it is released',
        async () =>
          (await client.get(PersistentVolume, made.metadata))?.status.phase === 'Released',
      )
      t.ok(disks.volumes.has(`n1/${made.metadata.name}`))
      await client.patch(PersistentVolume, made.metadata, {
        spec: { persistentVolumeReclaimPolicy: 'Delete' },
      })
      await gone(made)
      t.notOk(disks.volumes.has(`n1/${made.metadata.name}`))
    },
  )

  void t.test(
    "a CSI clone is created on its source's node, and its pod is scheduled there",
    async (t) => {
      await add('source', delayed)
      const dataSource = { kind: 'PersistentVolumeClaim', name: 'source' }
      await addClaim('clone', { storageClassName: 'source', dataSource })
      await addPod('clone')
      t.match(
        await eventOf('clone', 'ProvisioningFailed'),
        'the source claim "source" is not bound',
      )
      await addPod('source', { nodeSelector: { [KEY]: 'n1' } })
      const volumeId = await handleOf('source')
      t.strictSame(disks.volumes.get(await handleOf('clone'))?.volumeContentSource, {
        volume: { volumeId },
      })
      t.match(await eventOf('clone', 'Scheduled'), /to n1$/)
      await promptly(
        'the source is free',
        () => claimOf('source')?.metadata.finalizers?.length === 1,
      )
    },
  )

  void t.test('the CSI provisioner tries another node if one has no space', async (t) => {
    for (const full of ['n1', 'n2']) await add(`not-${full}`, { parameters: { full } })
    t.match([await handleOf('not-n1'), await handleOf('not-n2')], [/^n2/, /^n1/])
  })

  void t.test(
    'a CSI volume is expanded, also after the driver rejected a larger size',
    async (t) => {
      await add('grow', { allowVolumeExpansion: true })
      await volumeOf('grow')
      const ask = (storage: string) =>
        client.patch(PersistentVolumeClaim, at('grow'), {
          spec: { resources: { requests: { storage } } },
        })
      const reaches = (stage: string) =>
        promptly(
          stage,
          () => claimOf('grow')?.status.allocatedResourceStatuses?.['storage'] === stage,
        )
      await ask('2Ti')
      await reaches('ControllerResizeInfeasible')
      t.match(await eventOf('grow', 'VolumeResizeFailed'), 'too large')
      await ask('2Gi')
      await promptly('it has grown', () => claimOf('grow')?.status.capacity?.['storage'] === '2Gi')
      t.equal(claimOf('grow')?.status.conditions, undefined)
      await ask('9Gi')
      await reaches('NodeResizePending')
      t.strictSame(
        [(await volumeOf('grow')).spec.capacity, claimOf('grow')?.status.capacity],
        [{ storage: '9Gi' }, { storage: '2Gi' }],
      )
    },
  )

  await t.test(
    "an invalid StorageClass causes an Event, and does not block the claim's deletion",
    async (t) => {
      await add('wrong', { parameters: { 'csi.storage.k8s.io/node-stage-secret-name': 'a' } })
      t.match(await eventOf('wrong', 'ProvisioningFailed'), 'must both be set')
      await remove('wrong')
      await promptly('it is gone', () => !claimOf('wrong'))
    },
  )
})

void test('CSI storage is deleted only as the reclaim policy says, and only through its own node', (t) => {
  const cluster = [
    stored(CSIDriver, NODE_LOCAL),
    node('n1'),
    node('n2'),
    csiNode('n1', DRIVER),
    csiNode('n2', DRIVER),
  ]
  const made = (options: Parameters<typeof volume>[1] = {}, metadata: object = {}) => {
    const one = volume('v', {
      nfs: undefined,
      csi: { driver: DRIVER, volumeHandle: 'h' },
      claimRef: { ...at('c'), uid: 'c-uid' },
      persistentVolumeReclaimPolicy: 'Delete',
      phase: 'Released',
      annotations: { 'pv.kubernetes.io/provisioned-by': DRIVER },
      ...options,
    })
    const finalizers = ['external-provisioner.volume.kubernetes.io/finalizer']
    return { ...one, metadata: { ...one.metadata, finalizers, ...metadata } }
  }
  const deleting = { deletionTimestamp: ago(1) }
  const attachment = stored(VolumeAttachment, {
    metadata: { name: 'a' },
    spec: { source: { persistentVolumeName: 'v' } },
  })
  const unheld = 'patch persistentvolumes v'
  const cases: [string, KubeObject[], string][] = [
    ['released', [made()], 'delete the storage of v'],
    ['bound', [made({ phase: 'Bound' }, deleting)], ''],
    ['attached', [made(), attachment], ''],
    ['deleted, on a node', [made({ on: 'n2' }, deleting)], 'delete the storage of v'],
    ['released, without its node', [made({ on: 'gone' })], 'delete the storage of v'],
    ['deleted, without its node', [made({ on: 'gone' }, deleting)], unheld],
    ['made by hand', [made({ annotations: {} })], ''],
    ['retained', [made({ persistentVolumeReclaimPolicy: 'Retain' }, deleting)], unheld],
    ['freed of its claim', [made({ claimRef: undefined, phase: 'Available' }, deleting)], unheld],
  ]
  for (const [name, objects, expected] of cases) {
    t.equal(actionsOf(planOf(reclaimer, [...objects, ...cluster])).join(), expected, name)
  }
  const view = viewWith([...cluster, node('n3', { labels: { 'keelson.io/simulated': 'true' } })])
  const nodeOf = (on?: string) => nodeForVolume(view, made(on ? { on } : {}))?.metadata.name
  t.strictSame([nodeOf('n2'), nodeOf('n3'), nodeOf()], ['n2', undefined, undefined])
  t.end()
})

void test("a claim cannot choose the namespace of a StorageClass's CSI Secret", (t) => {
  const resolve = (name: string, namespace: string) =>
    secretReference(
      {
        'csi.storage.k8s.io/x-secret-name': name,
        'csi.storage.k8s.io/x-secret-namespace': namespace,
      },
      'x',
      { 'pvc.name': 'kube-system', 'pvc.namespace': 'a', "pvc.annotations['k']": '../b' },
    )
  t.strictSame(resolve('${pvc.name}', '${pvc.namespace}'), { name: 'kube-system', namespace: 'a' })
  t.throws(() => resolve('s', '${pvc.name}'), /cannot resolve/)
  t.throws(() => resolve("${pvc.annotations['k']}", 'a'), /not a valid name/)
  t.end()
})
