import { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../kube/api/generated/core.ts'
import { VOLUME_MARKS } from '../../../kube/api/objects/local-volumes.ts'
import { isSame } from '../../../kube/api/objects/same.ts'
import { phaseOf } from '../../../kube/api/objects/volume-phase.ts'
import { reportOf, standbyOf, VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import type { Origin } from '../../../kube/api/objects/volume-placement.ts'
import type { View } from '../../../kube/client/cache/view.ts'
import type { World } from '../world.ts'
import { keepPod, provision, runPlacer, setReady } from './control-plane.ts'
import { Judge } from './judge.ts'
import { API, AT, SimApi, SimLinks } from './sim-api.ts'
import { VolumeNode, type Surroundings } from './volume-node.ts'

/** The placer's name in the network. */
export const PLACER = 'placer'
const TICK_MS = 500
const NOT_READY_MS = 25_000
/** A current copy lacks no more than the writes of ten seconds. */
const BEHIND_WRITES_MAX = 10_000 / TICK_MS

/** One volume and its pod, on a few nodes. */
export class VolumeCluster implements Surroundings {
  readonly world: World
  readonly isReplicated: boolean
  readonly judge: Judge = new Judge()
  readonly links: SimLinks
  readonly api: SimApi
  readonly nodes: readonly VolumeNode[]
  /** How each epoch after the first began. */
  readonly causes: Origin['cause'][] = []
  readonly #silentMs = new Map<string, number>()

  constructor(world: World, size: number, isReplicated: boolean) {
    this.world = world
    this.isReplicated = isReplicated
    this.links = new SimLinks(world)
    this.api = new SimApi(this.links, (before) => {
      const now = podText(this.api.view)
      if (now !== podText(before)) world.note(now)
      this.#onChange(before.get(VolumePlacement, AT))
    })
    this.nodes = Array.from({ length: size }, (_, at) => new VolumeNode(this, `node-${at + 1}`))
    this.holder.disk.files = { writes: 0n }
    provision(this.api, this.holder.name, isReplicated)
    world.addMember(PLACER).start((host) => runPlacer(host, this.api, this.links))
    this.#tick()
  }

  /** A plain volume has none before its first move. */
  get placement(): VolumePlacement | undefined {
    return this.api.view.get(VolumePlacement, AT)
  }

  get holder(): VolumeNode {
    return (this.#node(this.placement?.spec.holder) ?? this.nodes[0]) as VolumeNode
  }

  get receiver(): VolumeNode | undefined {
    return this.#node(this.placement?.spec.receiver)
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
    const { moveTo, rewind, held } = VOLUME_MARKS
    const open = [moveTo, rewind, held].find((mark) => mark in marks)
    if (!holder.isPodRunning) return 'the pod does not run'
    if (open !== undefined) return `the annotation ${open} stays`
    if (placement === undefined) return undefined
    if (this.isReplicated) {
      if (!standbyOf(placement) || phaseOf(placement).name === 'fenced') return 'no copy stands by'
      const differing =
        (holder.disk.files?.writes ?? 0n) ^ (receiver?.disk.points.at(-1)?.writes ?? 0n)
      if (differing.toString(2).replaceAll('0', '').length > BEHIND_WRITES_MAX)
        return 'the copy is old'
    } else if (receiver !== undefined) return 'a plain volume keeps a receiver'
    return this.nodes.map((node) => this.#leftover(node, placement)).find(Boolean)
  }

  #leftover(node: VolumeNode, placement: VolumePlacement): string | undefined {
    const { files, incoming, points, aside, isLost } = node.disk
    const { problem, serial } = reportOf(placement, node.name)
    if (isLost) return undefined
    if (problem !== undefined) return `${node.name} reports: ${problem}`
    if (node === this.holder) return undefined
    if (files !== undefined || node.hasFence) return `${node.name} keeps files or a fence`
    if (node === this.receiver) return undefined
    if (incoming !== undefined || points.length > 0) return `${node.name} keeps a copy`
    return serial !== undefined && aside.length === 0 ? `${node.name} keeps its report` : undefined
  }

  #node(name: string | undefined): VolumeNode | undefined {
    return this.nodes.find((one) => one.name === name)
  }

  #tick(): void {
    this.world.clock.after(TICK_MS, () => this.#tick())
    this.#checkWriters()
    for (const node of this.nodes) node.tick()
    if (this.links.has('cut', PLACER, API)) return
    for (const { name, agent } of this.nodes) {
      const isHeard = agent.running && !agent.paused && !this.links.has('cut', name, API)
      const silentMs = isHeard ? 0 : (this.#silentMs.get(name) ?? 0) + TICK_MS
      this.#silentMs.set(name, silentMs)
      setReady(this.api, name, silentMs < NOT_READY_MS)
    }
    keepPod(this.api)
  }

  #checkWriters(): void {
    for (const { name, isPodRunning } of this.nodes) {
      if (isPodRunning) this.judge.checkWriter(name, this.holder.name)
    }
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
    const { holder, receiver, epoch, origin, next } = placement.spec
    world.note(`spec ${JSON.stringify({ holder, receiver, epoch, origin, next })}`)
    this.#checkWriters()
    if (origin === undefined || epoch === before.spec.epoch) return
    this.causes.push(origin.cause)
    if (origin.cause === 'failover')
      this.judge.onFailover(placement.spec, phaseOf(before).name !== 'fenced')
  }
}

function podText(view: View): string {
  const pod = view.get(Pod, AT)
  const held = view.get(PersistentVolume, AT)?.metadata.annotations?.[VOLUME_MARKS.held]
  const state = pod?.metadata.deletionTimestamp ? 'ends on' : 'is bound to'
  return `the pod ${state} ${pod?.spec.nodeName ?? 'no node'}, and the volume ${held ?? 'is free'}`
}
