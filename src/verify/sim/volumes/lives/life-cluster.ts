// The cluster of a life: machines, the product's placer, and models of the StatefulSet controller,
// the provisioner and the binder. A workload, its pod and its claim share one name.
import { pick } from '../../../../base/index.ts'
import { volumeNameFor } from '../../../../kube/addons/csi-controllers/marks.ts'
import { placementDefinition } from '../../../../kube/addons/local-volumes/definition.ts'
import { recordStore } from '../../../../kube/addons/local-volumes/store-record.ts'
import { CustomResourceDefinition } from '../../../../kube/api/generated/apiextensions.ts'
import { StatefulSet } from '../../../../kube/api/generated/apps.ts'
import {
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../../kube/api/generated/core.ts'
import { StorageClass } from '../../../../kube/api/generated/storage.ts'
import { affinityTo, LOCAL_DRIVER } from '../../../../kube/api/objects/local-volumes.ts'
import { isReady } from '../../../../kube/api/objects/pods.ts'
import { timeText } from '../../../../kube/api/times.ts'
import type { KubeClient } from '../../../../kube/client/kube-client.ts'
import { storageBytes } from '../../../../kube/csi-protocol/capabilities.ts'
import type { SimHost } from '../../host.ts'
import type { SimProcessWithDisk } from '../../members/sim-process-with-disk.ts'
import type { SimWorld } from '../../sim-world.ts'
import {
  handleOf,
  keepPod,
  SimNodeMonitor,
  runPlacer,
  VOLUME_SETTINGS,
  volumeOfClaim,
} from '../control-plane.ts'
import type { VolumeSimJudgeHooks, VolumeWriteBitset } from '../volume-sim-judge.ts'
import type { SimNodeVolume, VolumeSimEnvironment } from '../sim-node-volume.ts'
import { AT, VolumeSimKubeApi, VolumeSimNetwork, type SimStoreBackup } from '../sim-api.ts'
import { simClient } from '../sim-client.ts'
import { VolumeSimNode } from '../volume-sim-node.ts'
import { answerCommand } from './agent-calls.ts'
import { HONEST_EXIT, PvcDataLedger } from './ledger.ts'

export const CLAIMS: readonly string[] = ['a', 'b']
const TICK_MS = 1000
const NODES = 3

export class VolumeLifecycleCluster implements VolumeSimEnvironment {
  readonly world: SimWorld
  readonly links: VolumeSimNetwork
  readonly api: VolumeSimKubeApi
  readonly nodes: VolumeSimNode[] = []
  readonly ledger: PvcDataLedger = new PvcDataLedger()
  readonly monitor: SimNodeMonitor = new SimNodeMonitor(this)
  /** The machines that are off for good. */
  readonly dead: Set<VolumeSimNode> = new Set()
  /** The computer on which the user runs commands, and on which the leader takes backups. */
  readonly host: SimHost
  readonly client: KubeClient
  readonly #placer: SimProcessWithDisk
  #stores = 1
  #isControlled = true

  constructor(world: SimWorld) {
    this.world = world
    this.links = new VolumeSimNetwork(world)
    this.api = new VolumeSimKubeApi(this.links, () => {})
    const user = world.addMember('user')
    user.start(() => {})
    this.host = user.host
    this.client = simClient(this, this.host, (request) => answerCommand(this, request))
    while (this.nodes.length < NODES) this.addNode()
    this.#install()
    this.#placer = world.addMember('placer')
    this.#placer.start((host) => runPlacer(host, this.api, this.links))
    this.#tick()
  }

  /** Each restore of the store gives it another. */
  get clusterId(): string {
    return String(this.#stores).padStart(16, '0')
  }

  addNode(): void {
    this.nodes.push(new VolumeSimNode(this, `node-${this.nodes.length + 1}`))
  }

  nodeNamed(name: string | undefined): VolumeSimNode | undefined {
    return this.nodes.find((one) => one.name === name)
  }

  /** The volume on which the pod of a claim runs. */
  runningOf(claim: string): SimNodeVolume | undefined {
    const uid = this.api.view.get(Pod, { name: claim })?.metadata.uid
    return this.volumesOnline().find((one) => one.isPodRunning && one.mountedFor?.uid === uid)
  }

  /** The volumes of the machines that run. */
  volumesOnline(): readonly SimNodeVolume[] {
    return this.nodes
      .filter(({ agent }) => agent.running)
      .flatMap(({ volumes }) => [...volumes.values()])
  }

  /** Creates a workload, unless it exists. */
  deploy(name: string): void {
    const { api } = this
    if (api.view.get(Namespace, { name: AT.namespace }) === undefined)
      api.put(Namespace, { metadata: { name: AT.namespace } })
    if (api.view.get(StatefulSet, { name }) === undefined)
      api.put(StatefulSet, { metadata: { name } })
  }

  /** What a control plane does before it serves. */
  startControlPlane(): Promise<void> {
    return recordStore(this.client, this.clusterId)
  }

  /** As `restore machine --keep-volumes`, whose revisions pass all of the former store. */
  async restoreStore(backup: SimStoreBackup): Promise<void> {
    const { api, nodes } = this
    const agents = nodes.map(({ agent }) => agent).filter(({ running }) => running)
    this.#placer.crash()
    this.#isControlled = false
    for (const agent of agents) agent.pause()
    api.restore(backup, Math.max(0, api.backUp().revision - backup.revision))
    this.#stores += 1
    await this.startControlPlane()
    for (const agent of agents) agent.resume()
    // Their heartbeats write the Nodes.
    for (const node of api.view.list(Node)) api.put(Node, node)
    this.#isControlled = true
    this.#placer.restart()
  }

  /** Restarts all programs around a change of their data. */
  restartAround(change: () => void): void {
    const programs = [this.#placer, ...this.nodes.map(({ agent }) => agent)].filter(
      ({ running }) => running,
    )
    for (const program of programs) program.crash()
    change()
    for (const program of programs) program.restart()
  }

  observerOf(handle: string): VolumeSimJudgeHooks {
    const { api, ledger } = this
    const onReplaced = (rows: VolumeWriteBitset): void => {
      const claim = CLAIMS.find(
        (name) => volumeOfClaim(api.view, name)?.spec.csi?.volumeHandle === handle,
      )
      if (claim === undefined) return
      if (!ledger.accountOf(claim).isBeingReplaced)
        ledger.fail(HONEST_EXIT, `the files of ${claim} are replaced after its command has ended`)
      ledger.replace(claim, rows)
    }
    return {
      addDisk: () => ({ points: [], dropped: [], aside: [] }),
      write: (node, { files }) => {
        const { name = '', uid } = this.nodeNamed(node)?.volumeOf(handle).mountedFor ?? {}
        // A pod that the store no longer has gets no requests.
        if (files && api.view.get(Pod, { name })?.metadata.uid === uid) ledger.write(name, files)
      },
      onRestored: onReplaced,
      onRewound: onReplaced,
      // The storms judge these.
      checkDisks: () => {},
      onOpened: () => {},
    }
  }

  #install(): void {
    const { api } = this
    api.put(CustomResourceDefinition, placementDefinition().object)
    for (const name of ['standard', 'replicated']) {
      const parameters = name === 'replicated' ? { replicated: 'true' } : {}
      api.put(StorageClass, {
        metadata: { name, annotations: VOLUME_SETTINGS },
        provisioner: LOCAL_DRIVER,
        parameters,
      })
    }
    for (const name of CLAIMS) this.deploy(name)
  }

  #tick(): void {
    const { api, world } = this
    world.clock.after(TICK_MS, () => this.#tick())
    for (const node of this.nodes) node.tick()
    if (!this.#isControlled) return
    this.monitor.tick(TICK_MS)
    for (const { metadata } of api.view.list(StatefulSet)) {
      if (api.view.get(PersistentVolumeClaim, metadata) === undefined)
        this.#provision(metadata.name)
      keepPod(api, metadata.name)
    }
    for (const volume of api.view.list(PersistentVolume)) this.#bind(volume)
  }

  #provision(name: string): void {
    const { api, ledger, world } = this
    const ready = api.view
      .list(Node)
      .filter(isReady)
      .flatMap(({ metadata }) => this.nodeNamed(metadata.name) ?? [])
    const nodes = ready.filter(({ agent }) => agent.running)
    if (nodes.length === 0) return
    const node = pick(world.random, nodes)
    const storageClassName = pick(world.random, ['standard', 'replicated'])
    const common = { accessModes: ['ReadWriteOnce'], storageClassName }
    const capacity = { storage: '1Gi' }
    const spec = { ...common, resources: { requests: capacity } }
    const claim = api.put(PersistentVolumeClaim, { metadata: { ...AT, name }, spec, status: {} })
    const volumeName = volumeNameFor(claim)
    const volumeHandle = handleOf(volumeName, storageClassName === 'replicated')
    api.amend(PersistentVolumeClaim, name, { spec: { volumeName } })
    node.volumeOf(volumeHandle).disk.files = { writes: 0n }
    api.put(PersistentVolume, {
      metadata: { name: volumeName },
      spec: {
        ...common,
        capacity,
        claimRef: claim.metadata,
        csi: { driver: LOCAL_DRIVER, volumeHandle },
        nodeAffinity: affinityTo(node.name),
        persistentVolumeReclaimPolicy: 'Delete',
      },
      status: {},
    })
    ledger.replace(name, 0n)
    ledger.accountOf(name).capacityBytes = storageBytes(capacity)
    world.note(`${name} gets the empty volume ${volumeHandle} on ${node.name}`)
  }

  #bind({ metadata, spec, status }: PersistentVolume): void {
    const { api } = this
    const claim = api.view.get(PersistentVolumeClaim, { name: spec.claimRef?.name ?? '' })
    const isBound = claim !== undefined && claim.metadata.uid === spec.claimRef?.uid
    const phase = isBound ? 'Bound' : 'Released'
    if (status.phase === phase) return
    api.amend(PersistentVolume, metadata.name, {
      status: { phase, lastPhaseTransitionTime: timeText(this.links.wallTime()) },
    })
    if (isBound) api.amend(PersistentVolumeClaim, claim.metadata.name, { status: { phase } })
  }
}
