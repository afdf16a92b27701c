import type { Random } from '../../../base/index.ts'
import type { MemoryDiskImage } from '../../../store/member/disk/memory/index.ts'
import type { MembershipRequest, RunningMember } from '../../../store/member/index.ts'
import { between, pick, shuffled } from '../draw.ts'
import type { SimWorld } from '../sim-world.ts'
import type { CopyJudge } from './copy-judge.ts'
import { peerUrl, type SimMachine, type SimSite } from './sim-site.ts'

const MACHINES_MAX = 6

/** What a step acts on, and what the steps have done to the site so far. */
export interface SiteLife {
  readonly world: SimWorld
  readonly random: Random
  readonly site: SimSite
  readonly copies: CopyJudge
  readonly images: Map<SimMachine, MemoryDiskImage>
  /** A disk or a part of it was lost, or was set back. */
  hasLostData: boolean
  hasChangedMembers: boolean
}

/** The things that happen to a site while no operator watches. */
export const STEPS = {
  restart: (life) => restart(life, someOf(life)),
  powerCut: (life) => restart(life, life.site.machines),
  loseDisks: (life) => {
    life.hasLostData = true
    const lost = someOf(life)
    return replaceDisks(life, lost, () => undefined)
  },
  loseLog: async (life) => {
    const machine = pick(life.random, life.site.machines)
    life.hasLostData = true
    life.site.turnOff(machine)
    life.copies.around(() => machine.process.disk.lose('log'))
    life.site.turnOn(machine)
  },
  copyDisks: async (life) => {
    for (const machine of life.site.machines) life.images.set(machine, machine.process.disk.image())
  },
  setDisksBack: (life) => {
    const chosen = someOf(life).filter((machine) => life.images.has(machine))
    life.hasLostData ||= chosen.length > 0
    return replaceDisks(life, chosen, (machine) => life.images.get(machine))
  },
  partition: async (life) => cutOff(life, someOf(life)),
  hidePlace: async ({ random, site, world }) => {
    const { place } = site.options
    place.isReachable = false
    world.clock.after(between(random, 1_000, 10_000), () => (place.isReachable = true))
  },
  grow: async (life) => {
    const { site } = life
    if (site.machines.length >= MACHINES_MAX) return
    life.hasChangedMembers = true
    const name = `m${site.machines.length + 1}`
    const request = { type: 'add', peerURLs: [peerUrl(name)], isLearner: false } as const
    const names = site.machines.map((machine) => machine.name)
    await changeMembers(life, async () => request)
    site.turnOn(site.add(name, [...names, name], 'existing'))
  },
  shrink: (life) =>
    changeMembers(life, async (member) => {
      return { type: 'remove', id: pick(life.random, member.members()).ID }
    }),
  /** What `keelson member rejoin` does for a member that does not run. */
  rejoin: async (life) => {
    const down = life.site.machines.filter(({ isReady }) => !isReady)
    if (down.length === 0) return
    const peerURLs = [peerUrl(pick(life.random, down).name)]
    await changeMembers(life, async (member) => {
      const id = member.members().find((each) => each.peerURLs[0] === peerURLs[0])?.ID ?? 0n
      await member.changeMembers({ type: 'remove', id }, new AbortController().signal)
      return { type: 'add', peerURLs, isLearner: false }
    })
  },
  compact: async (life) => {
    const member = anyMember(life)
    const compaction = { revision: member?.store.revision ?? 0 }
    member?.propose({ compaction }, { aborted: false }).listen({ onValue() {}, onError() {} })
  },
} as const satisfies Record<string, (life: SiteLife) => Promise<void>>

export type StepName = keyof typeof STEPS

/** Writes a key through some member, and calls `onAcknowledged` if that succeeds. */
export function write(life: SiteLife, mark: string, onAcknowledged: () => void): void {
  const key = Buffer.from(`key ${mark.slice(7, -1)}`)
  anyMember(life)
    ?.propose({ put: { key, value: Buffer.from(mark) } }, { aborted: false })
    .listen({ onValue: onAcknowledged, onError() {} })
}

/** Stops machines, and starts them in any order, at times far apart. */
async function restart(life: SiteLife, machines: readonly SimMachine[]): Promise<void> {
  const { random, site, world } = life
  for (const machine of machines) site.turnOff(machine)
  const gapMs = pick(random, [10, 1_000, 8_000])
  for (const machine of shuffled(random, machines)) {
    await world.runFor(random.below(gapMs))
    site.turnOn(machine)
  }
}

/** The other machines meanwhile run, are cut off, restart too, or start much later. */
async function replaceDisks(
  life: SiteLife,
  machines: readonly SimMachine[],
  imageOf: (machine: SimMachine) => MemoryDiskImage | undefined,
): Promise<void> {
  const { copies, random, site, world } = life
  const others = site.machines.filter((machine) => !machines.includes(machine))
  const fate = pick(random, ['run', 'cutOff', 'restart', 'later'] as const)
  const stopped = fate === 'run' || fate === 'cutOff' ? machines : site.machines
  for (const machine of stopped) site.turnOff(machine)
  copies.around(() => {
    for (const machine of machines) machine.process.disk.replace(imageOf(machine))
  })
  if (fate === 'cutOff') cutOff(life, machines)
  if (fate !== 'later') return restart(life, stopped)
  await restart(life, machines)
  await world.runFor(between(random, 2_000, 10_000))
  await restart(life, others)
}

function cutOff({ random, site, world }: SiteLife, some: readonly SimMachine[]): void {
  const groups = [some, site.machines.filter((machine) => !some.includes(machine))]
  world.partition(groups.map((group) => group.map(({ process }) => process.name)))
  world.clock.after(between(random, 1_000, 10_000), () => world.heal())
}

function someOf({ random, site }: SiteLife): readonly SimMachine[] {
  // Members that began together often share a disk's fate.
  const machines = random.below(3) === 0 ? site.machines : shuffled(random, site.machines)
  return machines.slice(0, between(random, 1, Math.max(machines.length - random.below(2), 1)))
}

function anyMember({ random, site }: SiteLife): RunningMember | undefined {
  const ready = site.machines.filter(({ isReady }) => isReady)
  return ready.length === 0 ? undefined : pick(random, ready).member
}

/** Tries one change through some member. A refusal, or the member's end, is as likely in life. */
async function changeMembers(
  life: SiteLife,
  requestFor: (member: RunningMember) => Promise<MembershipRequest>,
): Promise<void> {
  const member = anyMember(life)
  if (member === undefined) return
  life.hasChangedMembers = true
  void requestFor(member)
    .then((request) => member.changeMembers(request, new AbortController().signal))
    .catch(() => {})
  await life.world.runFor(500)
}
