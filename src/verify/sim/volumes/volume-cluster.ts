import { chance } from '../../../base/index.ts'
import {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../kube/api/generated/core.ts'
import { conditionOf } from '../../../kube/api/objects/conditions.ts'
import { CLAIM_CONDITIONS, VOLUME_MARKS } from '../../../kube/api/objects/local-volumes.ts'
import { isSame } from '../../../kube/api/objects/same.ts'
import { phaseOf } from '../../../kube/api/objects/volume-phase.ts'
import {
  candidatesOf,
  lineageOf,
  reportOf,
  standbyOf,
  VolumePlacement,
} from '../../../kube/api/objects/volume-placement.ts'
import type { VolumeEpochOrigin } from '../../../kube/api/objects/volume-placement.ts'
import { compareLineages } from '../../../kube/api/objects/volume-version.ts'
import type { InformerCacheReader } from '../../../kube/client/cache/view.ts'
import type { SimProcessWithDisk } from '../members/sim-process-with-disk.ts'
import type { SimWorld } from '../sim-world.ts'
import { SimBackups } from './backups.ts'
import { handleOf, keepPod, SimNodeMonitor, provision, runPlacer } from './control-plane.ts'
import { VolumeSimJudge, type VolumeWriteBitset } from './volume-sim-judge.ts'
import { API, AT, VolumeSimKubeApi, VolumeSimNetwork, type SimStoreBackup } from './sim-api.ts'
import { newestPoint } from './sim-files.ts'
import type { VolumeSimEnvironment } from './sim-node-volume.ts'
import { SingleVolumeSimNode } from './single-volume-sim-node.ts'

/** The placer's name in the network. */
export const PLACER = 'placer'
const TICK_MS = 500
/** How long a user takes on average to answer a question. */
const THINK_MS = 20_000
/** Within this time after a restore, each Node is written. */
const HEARTBEAT_MS = 10_000
/** A current copy lacks no more than the writes of ten seconds. */
const BEHIND_WRITES_MAX = 10_000 / TICK_MS

/** One volume and its pod, on a few nodes. */
export class SingleVolumeSimCluster implements VolumeSimEnvironment {
  readonly world: SimWorld
  readonly isReplicated: boolean
  readonly judge: VolumeSimJudge = new VolumeSimJudge()
  readonly links: VolumeSimNetwork
  readonly api: VolumeSimKubeApi
  readonly nodes: readonly SingleVolumeSimNode[]
  /** How each epoch after the first began. */
  readonly causes: VolumeEpochOrigin['cause'][] = []
  readonly backups: SimBackups = new SimBackups(this)
  readonly #placer: SimProcessWithDisk
  /** The placement may be older than the disks until a recovery has passed this revision. */
  #restoredAt = 0
  readonly #monitor: SimNodeMonitor = new SimNodeMonitor(this)

  constructor(world: SimWorld, size: number, isReplicated: boolean) {
    this.world = world
    this.isReplicated = isReplicated
    this.links = new VolumeSimNetwork(world)
    this.api = new VolumeSimKubeApi(this.links, (before) => {
      const now = podText(this.api.view)
      if (now !== podText(before)) world.note(now)
      this.#onChange(before.get(VolumePlacement, AT))
    })
    const handle = handleOf(AT.name, isReplicated)
    this.nodes = Array.from(
      { length: size },
      (_, at) => new SingleVolumeSimNode(this, `node-${at + 1}`, handle),
    )
    this.holder.disk.files = { writes: 0n }
    provision(this.api, this.holder.name, isReplicated)
    this.#placer = world.addMember(PLACER)
    this.#placer.start((host) => runPlacer(host, this.api, this.links))
    this.#tick()
  }

  get placement(): VolumePlacement | undefined {
    return this.api.view.get(VolumePlacement, AT)
  }

  get holder(): SingleVolumeSimNode {
    return (this.#node(this.placement?.spec.holder) ?? this.nodes[0]) as SingleVolumeSimNode
  }

  get receiver(): SingleVolumeSimNode | undefined {
    return this.#node(this.placement?.spec.receiver)
  }

  /** Why the claim waits for a user, if it does. */
  get question(): string | undefined {
    const { conditions } = this.api.view.get(PersistentVolumeClaim, AT)?.status ?? {}
    const { reason = '' } = conditionOf(conditions, CLAIM_CONDITIONS.copy) ?? {}
    return ['BackupIsNewer', 'NewerCopyIsAway'].includes(reason) ? reason : undefined
  }

  observerOf(): VolumeSimJudge {
    return this.judge
  }

  /** Replaces the control plane. The operator taints the nodes that are off again. */
  restoreStore(backup: SimStoreBackup): void {
    const { api, world } = this
    const tainted = api.view.list(Node).filter(({ spec }) => spec.taints)
    this.#placer.crash()
    this.#restoredAt = Infinity
    api.restore(backup, 1000 * world.random.below(1000))
    this.#restoredAt = api.backUp().revision
    for (const { metadata, spec } of tainted) api.patch(Node, metadata.name, { spec })
    for (const { name } of this.nodes) {
      world.clock.after(world.random.below(HEARTBEAT_MS), () => api.patch(Node, name, {}))
    }
    this.#placer.restart()
  }

  /** Lets time pass, but no longer than until `isDone`. Throws when a rule is broken. */
  async run(milliseconds: number, isDone: () => boolean = () => false): Promise<void> {
    let isOver = false
    this.world.clock.after(milliseconds, () => (isOver = true))
    await this.world.runUntil(() => isOver || !!this.judge.problem || isDone(), Infinity)
    if (this.judge.problem !== undefined) throw new Error(this.judge.problem)
  }

  /** What is left to do, if anything is. */
  unfinished(): string | undefined {
    const { placement, holder, receiver } = this
    const marks = {
      ...this.api.view.get(PersistentVolume, AT)?.metadata.annotations,
      ...this.api.view.get(PersistentVolumeClaim, AT)?.metadata.annotations,
    }
    const { moveTo, rewind, restore, promote, held } = VOLUME_MARKS
    const open = [moveTo, rewind, restore, promote, held].find((mark) => mark in marks)
    if (!holder.isPodRunning) return 'the pod does not run'
    if (open !== undefined) return `the annotation ${open} stays`
    if (placement === undefined) return undefined
    if (this.isReplicated) {
      if (!standbyOf(placement) || phaseOf(placement).name === 'fenced') return 'no copy stands by'
      const differing = (holder.disk.files?.writes ?? 0n) ^ (receiver ? contentOf(receiver) : 0n)
      if (differing.toString(2).replaceAll('0', '').length > BEHIND_WRITES_MAX)
        return 'the copy is old'
    } else if (receiver !== undefined) return 'a plain volume keeps a receiver'
    return this.nodes.map((node) => this.#leftover(node, placement)).find(Boolean)
  }

  #leftover(node: SingleVolumeSimNode, placement: VolumePlacement): string | undefined {
    const { files, incoming, points, aside, isLost } = node.disk
    const { problem, serial } = reportOf(placement, node.name)
    if (isLost) return undefined
    if (problem !== undefined) return `${node.name} reports: ${problem}`
    if (node === this.holder) return undefined
    if (files !== undefined || node.volume.hasFence) return `${node.name} keeps files or a fence`
    if (node === this.receiver) return undefined
    // A known fault: a restored store does not know the spare copy of a node that was away.
    if (this.#restoredAt > 0 && serial === undefined) return undefined
    if (incoming !== undefined || points.length > 0) return `${node.name} keeps a copy`
    return serial !== undefined && aside.length === 0 ? `${node.name} keeps its report` : undefined
  }

  #node(name: string | undefined): SingleVolumeSimNode | undefined {
    return this.nodes.find((one) => one.name === name)
  }

  #tick(): void {
    this.world.clock.after(TICK_MS, () => this.#tick())
    this.#checkWriters()
    for (const node of this.nodes) node.tick()
    this.backups.check()
    this.#giveUpMoveToLost()
    if (this.question && chance(this.world.random, TICK_MS / THINK_MS)) this.#answer()
    if (this.links.has('cut', PLACER, API)) return
    this.#monitor.tick(TICK_MS)
    keepPod(this.api, AT.name)
  }

  #checkWriters(): void {
    const writers = this.nodes.filter(({ isPodRunning }) => isPodRunning).map(({ name }) => name)
    const { revision = 0, isRecovering } = this.placement?.spec ?? {}
    const isCurrent = revision >= this.#restoredAt && !isRecovering
    this.judge.checkWriters(writers, isCurrent ? this.holder.name : undefined)
  }

  /** Such a move waits for ever, and says so. */
  #giveUpMoveToLost(): void {
    const { annotations } = this.api.view.get(PersistentVolume, AT)?.metadata ?? {}
    if (!this.#node(annotations?.[VOLUME_MARKS.moveTo])?.disk.isLost) return
    this.api.patch(PersistentVolume, AT.name, {
      metadata: { annotations: { [VOLUME_MARKS.moveTo]: null } },
    })
  }

  /** The user goes on with the backup or with a copy. */
  #answer(): void {
    const { placement, world, api } = this
    const others = placement ? candidatesOf(placement).map(({ node }) => this.#node(node)) : []
    const node = others.find((one) => one !== this.holder && one?.agent.running)
    if (node === undefined) return
    if (chance(world.random, 0.5)) return this.backups.restore(node, 'newest')
    world.note(`the user promotes ${node.name}`)
    api.patch(PersistentVolume, AT.name, {
      metadata: { annotations: { [VOLUME_MARKS.promote]: node.name } },
    })
  }

  /** The writes that a failover must keep, unless a user has chosen its node. */
  #floorOf(before: VolumePlacement, primary: string): VolumeWriteBitset {
    const { view } = this.api
    if (view.get(PersistentVolume, AT)?.metadata.annotations?.[VOLUME_MARKS.promote] === primary)
      return 0n
    const copies = candidatesOf(before)
      .filter(
        ({ node }) => node !== before.spec.holder && !view.get(Node, { name: node })?.spec.taints,
      )
      .map(({ node }) => contentOf(this.#node(node) as SingleVolumeSimNode))
    return copies.reduce((all, one) => all | one, this.backups.knownWrites)
  }

  /** A known fault: no recovery learns of an epoch that only a node which is declared off has. */
  #onRecovered({ spec }: VolumePlacement): void {
    const isOff = ({ name }: SingleVolumeSimNode) => this.api.view.get(Node, { name })?.spec.taints
    const isAhead = ({ disk: { files } }: SingleVolumeSimNode) =>
      files?.lineage && compareLineages(files.lineage, lineageOf(spec)) === 'newer'
    const ahead = this.nodes.filter(isAhead)
    if (ahead.length === 0 || !ahead.every(isOff)) return
    const others = this.nodes.filter((one) => !isOff(one)).map(contentOf)
    this.judge.onDeclaredOff(others.reduce((all, one) => all | one, 0n))
  }

  #onChange(before: VolumePlacement | undefined): void {
    const { placement, world } = this
    if (placement === undefined || before === undefined || placement === before) return
    for (const { name } of this.nodes) {
      const { history: _, ...report } = reportOf(placement, name)
      const isNew = report.serial !== reportOf(before, name).serial
      if (isNew) world.note(`${name} reports ${JSON.stringify(report)}`)
    }
    if (isSame(placement.spec, before.spec)) return
    const { holder, receiver, epoch, origin, next, isRecovering } = placement.spec
    world.note(`spec ${JSON.stringify({ holder, receiver, epoch, origin, next, isRecovering })}`)
    this.#checkWriters()
    if (before.spec.isRecovering && !isRecovering) this.#onRecovered(placement)
    if (origin?.epoch !== before.spec.epoch || isRecovering) return
    this.causes.push(origin.cause)
    if (origin.cause === 'failover') this.judge.onFailover(epoch, this.#floorOf(before, holder))
  }
}

function contentOf({ disk }: SingleVolumeSimNode): VolumeWriteBitset {
  return disk.files?.writes ?? newestPoint(disk)?.writes ?? 0n
}

function podText(view: InformerCacheReader): string {
  const pod = view.get(Pod, AT)
  const held = view.get(PersistentVolume, AT)?.metadata.annotations?.[VOLUME_MARKS.held]
  const state = pod?.metadata.deletionTimestamp ? 'ends on' : 'is bound to'
  return `the pod ${state} ${pod?.spec.nodeName ?? 'no node'}, and the volume ${held ?? 'is free'}`
}
