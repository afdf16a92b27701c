import type { IncomingMessage, ServerResponse } from 'node:http'
import type { TLSSocket } from 'node:tls'
import { errorText, sleep } from '../../../base/index.ts'
import { Node, PersistentVolumeClaim } from '../../api/generated/core.ts'
import { VOLUME_MARKS } from '../../api/objects/local-volumes.ts'
import type { KubeObject } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { VolumePlacement } from '../../api/objects/volume-placement.ts'
import type { KubeComponentDeps } from '../../client/cache/informers.ts'
import { EventRecorder } from '../../client/event-recorder.ts'
import { WorkQueue, type WorkQueueResult } from '../../client/runner/work-queue.ts'
import { historyStart } from '../../client/read-mark.ts'
import { BtrfsVolumeEngine } from './engines/btrfs-files.ts'
import { FolderVolumeEngine } from './engines/folder-volume-engine.ts'
import { isPooled } from './names.ts'
import { ExternalProcessVolumeFence } from './fence/process-fence.ts'
import { notNamed, VolumeStateMachineRunner, type VolumeRunnerDeps } from './node/index.ts'
import { listRecords, readRecord, writeRecord } from './node/placement-record.ts'
import { hasPart } from './node/step.ts'
import { reportUnlisted } from './node/unlisted.ts'
import {
  answerPeer,
  HttpsVolumeReplicaClient,
  nodeOfCertificate,
  type VolumeReplicationNodeAccess,
} from './peers.ts'
import { hasData } from './restores/node-points.ts'
import type { LocalVolumeStorage } from './storage.ts'

const TEND_MS = 300_000
const RETRY_MS = 1000

/**
 * Runs the state machine of each volume in which a node has a part, on its real disk and network.
 */
export class NodeVolumeRunnerManager {
  readonly #deps: KubeComponentDeps
  readonly #storage: LocalVolumeStorage
  readonly #reach: VolumeReplicationNodeAccess
  readonly #events: EventRecorder
  readonly #all = new Map<
    string,
    {
      readonly runner: VolumeStateMachineRunner
      readonly ending: AbortController
      readonly handle: string
    }
  >()
  #historyStart = 0

  constructor(
    deps: KubeComponentDeps,
    storage: LocalVolumeStorage,
    reach: VolumeReplicationNodeAccess,
  ) {
    this.#deps = deps
    this.#storage = storage
    this.#reach = reach
    this.#events = new EventRecorder(deps, { component: 'kubelet', host: storage.nodeName })
    deps.informers.of(VolumePlacement).subscribe((now, before) => {
      const { handle = '', claim } = (now ?? before)?.spec ?? {}
      storage.pool.setUnclaimed(handle, now !== undefined && claim === undefined)
      if (now !== undefined) this.#follow(now)
      else if (before !== undefined) this.#drop(before.metadata.name)
    })
    this.#tend().catch(() => undefined)
    this.#followUnlisted()
  }

  /** Answers another node. Only the placement gives it a right, and no role does. */
  serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const socket = request.socket as TLSSocket
    const node = socket.authorized ? nodeOfCertificate(socket.getPeerCertificate()) : undefined
    if (node === undefined) return Promise.resolve(void response.writeHead(403).end())
    return answerPeer(request, response, async (order, pipes) => {
      const found = this.#all.get(order.volume)
      if (found === undefined) throw notNamed(node)
      return found.runner.serve({ node, epoch: order.epoch }, order, pipes)
    })
  }

  /** Sends the last writes. `isFinal` says that no pod writes until the next agent starts. */
  async flush(isFinal: boolean): Promise<void> {
    await Promise.allSettled([...this.#all.values()].map((one) => one.runner.flush(isFinal)))
  }

  async withdraw(isShutdown: boolean): Promise<void> {
    await Promise.all([...this.#all.values()].map((one) => one.runner.withdraw(isShutdown)))
  }

  /** The runners outlive the agent's signal, so that they can withdraw. */
  stop(): void {
    for (const { ending } of this.#all.values()) ending.abort()
  }

  #follow(placement: VolumePlacement): void {
    const { name } = placement.metadata
    const { handle, isErased } = placement.spec
    const storage = this.#storage
    const isInvolved = hasPart(placement, storage.nodeName)
    // The record of a part that this node has given up earlier.
    if (isErased && !isInvolved) writeRecord(storage, handle, undefined).catch(() => undefined)
    const known = this.#all.get(name)
    // A watch that has to list again may miss that the placement was deleted in between.
    if (known !== undefined && known.handle !== handle) return this.#drop(name)
    if (known !== undefined) return known.runner.see(placement)
    if (!isInvolved) return
    const ending = new AbortController()
    const runner = new VolumeStateMachineRunner(this.#partsFor(placement, ending.signal), placement)
    this.#all.set(name, { runner, ending, handle })
    const entry = { handle, mayMount: () => runner.mayMount }
    storage.runners.add(entry)
    ending.signal.addEventListener('abort', () => storage.runners.delete(entry))
  }

  /** A placement of the same name may follow at once. */
  #drop(name: string): void {
    const known = this.#all.get(name)
    known?.ending.abort()
    void known?.runner.ended().then(() => {
      if (this.#all.get(name) === known) this.#all.delete(name)
      const next = this.#deps.informers.of(VolumePlacement).cache.get(name)
      if (next !== undefined) this.#follow(next)
    })
  }

  /** Reports again when a placement comes or goes, when a recovery begins, and after a restore. */
  #followUnlisted(): void {
    const { client, informers, log, signal } = this.#deps
    const storage = this.#storage
    const placements = informers.of(VolumePlacement)
    const nodes = informers.of(Node)
    const report = async (): Promise<WorkQueueResult> => {
      await placements.synced
      const node = nodes.cache.get(storage.nodeName)
      if (node === undefined) return { hasFailed: false }
      try {
        await reportUnlisted({
          client,
          node,
          placements: placements.cache.list(),
          readRecords: () => listRecords(storage),
          hasData: (handle) => hasData(storage, handle),
        })
        return { hasFailed: false }
      } catch (error) {
        log.debug('cannot report the unlisted volumes; retrying', { error: errorText(error) })
        return { hasFailed: true, restMs: RETRY_MS }
      }
    }
    const queue = new WorkQueue(report, this.#deps, 1)
    queue.run(signal)
    placements.subscribe((now, before) => {
      const essence = (one: VolumePlacement | undefined) => [one?.spec.handle, one?.spec.restoredAt]
      if (!isSame(essence(now), essence(before))) queue.add(storage.nodeName)
    })
    nodes.subscribe((now, before) => {
      const reportIn = (one: Node | undefined) => one?.metadata.annotations?.[VOLUME_MARKS.unlisted]
      const isChanged = before === undefined || reportIn(now) !== reportIn(before)
      if (now?.metadata.name === storage.nodeName && isChanged) queue.add(storage.nodeName)
    })
  }

  #partsFor(
    { metadata, spec: { handle } }: VolumePlacement,
    signal: AbortSignal,
  ): VolumeRunnerDeps {
    const { client, clock, random, log } = this.#deps
    const storage = this.#storage
    const { apiVersion, kind } = PersistentVolumeClaim
    return {
      clock,
      random,
      log,
      signal,
      nodeName: storage.nodeName,
      files: isPooled(handle)
        ? new BtrfsVolumeEngine(storage, handle, () => this.#historyStart)
        : new FolderVolumeEngine(storage, handle),
      fence: new ExternalProcessVolumeFence(handle),
      readRecord: () => readRecord(storage, handle),
      writeRecord: (record) => writeRecord(storage, handle, record),
      peerOf: (placement, ending) => new HttpsVolumeReplicaClient(this.#reach, placement, ending),
      read: () => client.get(VolumePlacement, metadata),
      write: (placement) => client.update(VolumePlacement, placement, 'status'),
      tell: ({ claim }, event) => {
        log.warn(event.message, { volume: metadata.name })
        if (claim) this.#events.record({ apiVersion, kind, metadata: claim } as KubeObject, event)
      },
    }
  }

  async #tend(): Promise<never> {
    const { client, clock, log, signal } = this.#deps
    for (;;) {
      await sleep(clock, TEND_MS, signal)
      try {
        if (!(await this.#storage.pool.open())) continue
        await this.#storage.pool.tend()
        this.#historyStart = await historyStart(client)
      } catch (error) {
        log.warn('cannot maintain the pool of volumes', { error: errorText(error) })
      }
    }
  }
}
