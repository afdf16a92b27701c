import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { test, type Test } from 'tap'
import {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Secret,
  type Container,
} from '../../../src/kube/api/generated/core.ts'
import { CSIDriver, CSINode, VolumeAttachment } from '../../../src/kube/api/generated/storage.ts'
import { attachmentName, uniqueVolumeName } from '../../../src/kube/api/objects/csi.ts'
import type { Draft } from '../../../src/kube/api/objects/resource.ts'
import type { KubeComponentDeps } from '../../../src/kube/client/cache/informers.ts'
import {
  inProcess,
  type BuiltInCsiDriver,
  type CsiClient,
  type CsiMethod,
} from '../../../src/kube/csi-protocol/driver.ts'
import { runProgram } from '../../../src/os/index.ts'
import { NodeCsiManager } from '../../../src/kube/node/csi/node-csi.ts'
import { isMounted } from '../../../src/kube/node/csi/records.ts'
import { PodConfigSources } from '../../../src/kube/node/sources/pod-config-sources.ts'
import { NodeVolumeManager } from '../../../src/kube/node/volumes/node-volume-manager.ts'
import { promptly } from '../../harness/until.ts'
import { startWorld } from '../../harness/api/world.ts'
import { serveCsi } from '../../kube/csi-protocol/socket-server.ts'
import { at } from '../../kube/scheduler/scheduling-api.ts'
import {
  accessOf,
  createPod,
  inMountNamespace,
  read,
  scratchDir,
} from '../../kube/node/volumes/start-volumes.ts'

const DRIVER = 'disk.test'
const N1 = { name: 'n1' }
const RPCS = ['STAGE_UNSTAGE_VOLUME', 'EXPAND_VOLUME'] as const

/** A driver that binds folders, and is its own registrar. */
class FolderDriver implements CsiClient {
  readonly calls: { readonly method: CsiMethod; readonly request: object }[] = []
  /** Makes it report an unpublish that it has not done. */
  leavesMounts = false
  readonly #csi: CsiClient

  constructor(dataDir: string, name = DRIVER) {
    const unmount = async (path = '') => {
      if (isMounted(path) && !this.leavesMounts) await runProgram(['umount', path])
      return {}
    }
    const bind = async (source: string, target = '') => {
      for (const dir of [source, target]) mkdirSync(dir, { recursive: true })
      if (!isMounted(target)) await runProgram(['mount', '--bind', source, target])
      return {}
    }
    this.#csi = inProcess({
      GetInfo: () => ({ type: 'CSIPlugin', name, supportedVersions: ['1.0.0'] }),
      NotifyRegistrationStatus: () => ({}),
      Probe: () => ({ ready: { value: true } }),
      NodeGetInfo: () => ({
        nodeId: 'id-1',
        maxVolumesPerNode: 7,
        accessibleTopology: { segments: { 'disk.test/zone': 'a' } },
      }),
      NodeGetCapabilities: () => ({ capabilities: RPCS.map((type) => ({ rpc: { type } })) }),
      NodeStageVolume: ({ volumeId = '', stagingTargetPath }) =>
        bind(join(dataDir, volumeId), stagingTargetPath),
      NodePublishVolume: ({ volumeId = '', targetPath }) =>
        bind(join(dataDir, volumeId), targetPath),
      NodeExpandVolume: () => ({}),
      NodeUnpublishVolume: ({ targetPath }) => unmount(targetPath),
      NodeUnstageVolume: ({ stagingTargetPath }) => unmount(stagingTargetPath),
    })
  }

  call: CsiClient['call'] = (method, request) => {
    this.calls.push({ method, request })
    return this.#csi.call(method, request)
  }

  requests(method: CsiMethod): readonly object[] {
    return this.calls.filter((call) => call.method === method).map(({ request }) => request)
  }
}

/** The parts of one run of an agent that concern volumes. */
async function startAgent(
  t: Test,
  shared: KubeComponentDeps,
  rootDir: string,
  builtIn: readonly BuiltInCsiDriver[] = [],
) {
  const ending = new AbortController()
  const stop = (): void => ending.abort()
  t.teardown(stop)
  const world = { ...shared, signal: ending.signal }
  const nodes = shared.informers.of(Node)
  const first = await promptly('the node is cached', () => nodes.cache.get('n1'))
  const place = { rootDir, node: () => nodes.cache.get('n1') ?? first }
  let reported: Promise<unknown> = Promise.resolve()
  const setInUse = (volumesInUse: readonly string[]): void => {
    const report = () =>
      world.client.patch(Node, N1, { status: { volumesInUse } }, { subresource: 'status' })
    reported = reported.then(report).catch(() => undefined)
  }
  const csi = new NodeCsiManager(world, { ...place, nodeName: 'n1', builtIn, setInUse })
  nodes.subscribe(() => csi.onChange())
  csi.start()
  const volumes = new NodeVolumeManager(world, {
    ...place,
    sources: new PodConfigSources(world),
    csi,
  })
  return { csi, volumes, stop, node: place.node }
}

/** A bound claim and its volume, with one name. */
async function bind(
  { client }: KubeComponentDeps,
  name: string,
  spec: Draft<PersistentVolume['spec']>,
) {
  const shared = { accessModes: ['ReadWriteOnce' as const], volumeMode: spec.volumeMode }
  const csi = { driver: DRIVER, volumeHandle: name, ...spec.csi }
  const own = { ...shared, ...spec, csi, capacity: { storage: '2Gi' }, claimRef: at(name) }
  await client.create(PersistentVolume, { metadata: { name }, spec: own })
  const resources = { requests: { storage: '2Gi' } }
  await client.create(PersistentVolumeClaim, {
    metadata: at(name),
    spec: { ...shared, resources, volumeName: name },
  })
  await client.patch(
    PersistentVolumeClaim,
    at(name),
    { status: { phase: 'Bound' } },
    { subresource: 'status' },
  )
  return { persistentVolumeClaim: { claimName: name } }
}

async function attach({ client }: KubeComponentDeps, volumeHandle: string): Promise<void> {
  const id = { driver: DRIVER, volumeHandle }
  const metadata = { name: attachmentName(id, 'n1') }
  const spec = { attacher: DRIVER, nodeName: 'n1', source: { persistentVolumeName: volumeHandle } }
  await client.create(VolumeAttachment, { metadata, spec })
  const status = { attached: true, attachmentMetadata: { lun: '3' } }
  await client.patch(VolumeAttachment, metadata, { status }, { subresource: 'status' })
  const volumesAttached = [{ name: uniqueVolumeName(id), devicePath: '' }]
  await client.patch(Node, N1, { status: { volumesAttached } }, { subresource: 'status' })
}

inMountNamespace(() => {
  void test('the node agent registers and uses an external CSI driver on a Unix socket', async (t) => {
    const world = await startWorld(t)
    const { client } = world
    const [rootDir, dataDir] = [scratchDir(t), scratchDir(t)]
    await client.create(Node, { metadata: N1 })
    await client.create(Secret, { metadata: at('key'), stringData: { key: 'x' } })
    await client.create(CSIDriver, {
      metadata: { name: DRIVER },
      spec: {
        podInfoOnMount: true,
        volumeLifecycleModes: ['Persistent', 'Ephemeral'],
        tokenRequests: [{ audience: 'vault' }],
      },
    })
    let loads = 0
    const own: BuiltInCsiDriver = {
      name: 'own.test',
      nodeInfo: (nodeId) => ({ nodeId }),
      load: async () => ({ GetPluginInfo: () => ({ vendorVersion: `${++loads}` }) }),
    }
    const newAgent = () => startAgent(t, world, rootDir, [own])
    let agent = await newAgent()
    const driver = new FolderDriver(dataDir)
    const stopDriver = await serveCsi(join(rootDir, 'plugins_registry/disk.sock'), driver)
    t.teardown(stopDriver)
    const entries = async () => (await client.get(CSINode, N1))?.spec.drivers ?? []

    await t.test(
      "a CSI driver is registered in the CSINode, unless it has a built-in driver's name",
      async (t) => {
        const impostor = new FolderDriver(dataDir, own.name)
        t.teardown(await serveCsi(join(rootDir, 'plugins_registry/own.sock'), impostor))
        const verdictOn = (one: FolderDriver) =>
          promptly('it is told', () => one.requests('NotifyRegistrationStatus')[0])
        t.strictSame(await verdictOn(driver), { pluginRegistered: true })
        t.match(await verdictOn(impostor), { error: /is built into the agent/ })
        t.match(await entries(), [
          { name: own.name, nodeID: 'n1' },
          {
            name: DRIVER,
            nodeID: 'id-1',
            topologyKeys: ['disk.test/zone'],
            allocatable: { count: 7 },
          },
        ])
        t.equal((await client.get(Node, N1))?.metadata.labels?.['disk.test/zone'], 'a')
      },
    )

    await t.test(
      'the node agent relays CSI controller calls to a driver, but not node calls',
      async (t) => {
        const relay = (name: string, method: string, body = '{}') =>
          agent.csi.serve([name, method], Readable.from([Buffer.from(body)]) as IncomingMessage)
        t.strictSame(await relay(DRIVER, 'Probe'), { response: { ready: { value: true } } })
        t.strictSame(await relay(own.name, 'GetPluginInfo'), { response: { vendorVersion: '1' } })
        t.match(await relay(DRIVER, 'CreateVolume'), { error: { code: 'Unimplemented' } })
        t.match(await relay('absent.test', 'Probe'), { error: { code: 'Unavailable' } })
        await t.rejects(relay(DRIVER, 'NodePublishVolume'), /no such method/)
        await t.rejects(relay(DRIVER, 'constructor'), /no such method/)
        await t.rejects(relay(DRIVER, 'Probe', '{"secrets'), /not a JSON object/)
      },
    )

    await t.test(
      'an attached CSI volume is mounted for two pods, and a restarted agent unmounts it',
      async (t) => {
        const secrets = { nodeStageSecretRef: at('key'), nodePublishSecretRef: at('key') }
        const source = await bind(world, 'data', {
          mountOptions: ['noatime'],
          csi: { ...secrets, fsType: 'ext4' },
        })
        const writer = await createPod(world, [source], { securityContext: { fsGroup: 9 } })
        const reader = await createPod(world, [
          { persistentVolumeClaim: { claimName: 'data', readOnly: true } },
        ])
        const started = agent.volumes.setUp(writer)
        await promptly('it is in use', () => agent.node().status.volumesInUse?.length)
        t.strictSame(driver.requests('NodeStageVolume'), [], 'not before it is attached')
        await attach(world, 'data')
        await started
        await agent.volumes.setUp(reader)
        const common = {
          publishContext: { lun: '3' },
          secrets: { key: 'x' },
          volumeCapability: { mount: { fsType: 'ext4', mountFlags: ['noatime'] } },
        }
        t.match(driver.requests('NodeStageVolume')[0], common)
        const volumeContext = {
          'csi.storage.k8s.io/pod.uid': writer.metadata.uid,
          'csi.storage.k8s.io/serviceAccount.tokens': /^{"vault":{"token":"ey/,
        }
        t.match(driver.requests('NodePublishVolume'), [
          { ...common, readonly: false, volumeContext },
          { readonly: true },
        ])
        t.match(accessOf(dataDir, 'data'), /^2... 0:9$/)
        writeFileSync(join(dataDir, 'data/file'), 'kept')

        const pending = { allocatedResourceStatuses: { storage: 'NodeResizePending' } }
        await client.patch(
          PersistentVolumeClaim,
          at('data'),
          { status: pending },
          { subresource: 'status' },
        )
        agent.volumes.update({
          ...writer,
          metadata: { ...writer.metadata, annotations: { a: 'b' } },
        })
        await promptly(
          'it is expanded',
          async () =>
            (await client.get(PersistentVolumeClaim, at('data')))?.status.capacity?.['storage'] ===
            '2Gi',
        )
        t.match(driver.requests('NodeExpandVolume'), [
          { capacityRange: { requiredBytes: 2 ** 31 } },
        ])

        agent.stop()
        agent = await newAgent()
        await agent.volumes.setUp(reader)
        t.equal(driver.requests('NodePublishVolume').length, 2, 'a mounted volume is adopted')
        driver.leavesMounts = true
        await t.rejects(agent.volumes.tearDown(writer.metadata.uid), /has left .* mounted/)
        driver.leavesMounts = false
        await agent.volumes.tearDown(writer.metadata.uid)
        t.strictSame(driver.requests('NodeUnstageVolume'), [], 'the other pod keeps it staged')
        await agent.volumes.tearDown(reader.metadata.uid)
        await promptly('it is unused', () => !agent.node().status.volumesInUse)
        t.notOk(isMounted(join(rootDir, 'plugins')))
        t.strictSame(readdirSync(join(rootDir, 'pods')), [])
        t.equal(read(dataDir, 'data/file'), 'kept')
      },
    )

    await t.test('an inline CSI volume is mounted without being attached or staged', async (t) => {
      driver.calls.length = 0
      const inline = {
        driver: DRIVER,
        volumeAttributes: { a: 'b' },
        nodePublishSecretRef: { name: 'key' },
      }
      const pod = await createPod(world, [{ csi: inline }])
      await agent.volumes.setUp(pod)
      await agent.volumes.release(pod.metadata.uid)
      const volumeContext = { a: 'b', 'csi.storage.k8s.io/ephemeral': 'true' }
      t.match(driver.requests('NodePublishVolume'), [
        { volumeId: /^csi-/, volumeContext, secrets: { key: 'x' } },
      ])
      t.strictSame(
        driver.calls.map(({ method }) => method).filter((method) => method.endsWith('Volume')),
        ['NodePublishVolume', 'NodeUnpublishVolume'],
      )
      t.notOk(existsSync(join(agent.volumes.podDir(pod.metadata.uid), 'volumes')))
    })

    await t.test('a raw block CSI volume is given to a container only as a device', async (t) => {
      const pod = await createPod(world, [await bind(world, 'raw', { volumeMode: 'Block' })])
      await attach(world, 'raw')
      const container = pod.spec.containers[0] as Container
      await t.rejects(agent.volumes.mounts(pod, container, String), /has volumeMode Block/)
      const volumeDevices = [{ name: 'v0', devicePath: '/dev/data' }]
      const [device] = await agent.volumes.devices(pod, { ...container, volumeDevices })
      t.match(driver.requests('NodePublishVolume').at(-1), {
        targetPath: device?.hostPath,
        volumeCapability: { block: Object },
      })
      t.match(device, { containerPath: '/dev/data', permissions: 'mrw' })
    })

    await t.test(
      'a CSI driver is removed from the CSINode when its socket disappears',
      async (t) => {
        stopDriver()
        await promptly('it is withdrawn', async () => (await entries()).length === 1)
        t.match(await entries(), [{ name: own.name }])
      },
    )
  })
})
