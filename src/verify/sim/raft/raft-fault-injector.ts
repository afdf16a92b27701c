import { never } from '../../../base/index.ts'
import { between, chance, pick, shuffled } from '../draw.ts'
import type { SimRaftCluster } from './cluster.ts'
import type { SimRaftMember } from './sim-raft-member.ts'
import { nameOf } from './sim-raft-network.ts'
import { drawWeather, FAIR_WEATHER, TICK } from './profile.ts'
import type { RaftFaultKind } from './profile.ts'

/** Injects the profile's faults at random times, and undoes each after a while. */
export class RaftFaultInjector {
  readonly #cluster: SimRaftCluster
  #ended = false

  constructor(cluster: SimRaftCluster) {
    this.#cluster = cluster
    const { faults, faultGap } = cluster.profile
    if (faults.length === 0) return
    cluster.every(faultGap, () => {
      if (!this.#ended) this.#inject(pick(cluster.random, faults))
      return !this.#ended
    })
  }

  /** Undoes all faults and injects no more. */
  end(): void {
    const cluster = this.#cluster
    this.#ended = true
    cluster.note(() => 'all faults end')
    cluster.network.topology.heal()
    cluster.network.weather = FAIR_WEATHER
    for (const member of cluster.members.values()) {
      this.#restore(member)
      // Let the member work off its backlog quickly.
      member.applyDelayMax = 0
      member.diskDelayMax = Math.min(member.diskDelayMax, 3)
      if (member.life?.paused === true) cluster.resume(member.life)
      cluster.restart(member)
    }
  }

  #inject(kind: RaftFaultKind): void {
    this.#cluster.count(kind)
    this.#cluster.note(() => `fault: ${kind}`)
    switch (kind) {
      case 'partition':
        return this.#partition()
      case 'isolate':
        return this.#isolate()
      case 'cutOneWay':
        return this.#cutOneWay()
      case 'crash':
        return this.#crash(this.#victim())
      case 'crashAll':
        return this.#crashAll()
      case 'lostEnd':
        return this.#loseEnd(this.#victim())
      case 'powerCut':
        return this.#powerCut()
      case 'contest':
        return this.#contest()
      case 'pause':
        return this.#pause(this.#victim())
      case 'slowDisk':
        return this.#slow(this.#victim(), 'diskDelayMax')
      case 'slowApply':
        return this.#slow(this.#victim(), 'applyDelayMax')
      case 'badNetwork':
        return this.#badNetwork()
      case 'clockSpeed':
        return this.#clockSpeed(this.#victim())
      default:
        return never(kind)
    }
  }

  /** Picks a target, favouring the leader. */
  #victim(): SimRaftMember {
    const { random, members } = this.#cluster
    const leader = this.#cluster.running().find((member) => member.status()?.role === 'leader')
    if (leader !== undefined && chance(random, 0.4)) return leader
    return pick(random, [...members.values()])
  }

  #undo(fire: () => void): void {
    const { random, profile } = this.#cluster
    this.#cluster.later(between(random, 1, profile.faultTime), () => {
      if (!this.#ended) fire()
    })
  }

  #heal(): void {
    this.#undo(() => {
      this.#cluster.note(() => 'the network heals')
      this.#cluster.network.topology.heal()
    })
  }

  #partition(): void {
    const { random, network } = this.#cluster
    const names = shuffled(random, this.#cluster.names())
    const at = between(random, 1, Math.max(1, names.length - 1))
    network.topology.partition([names.slice(0, at), names.slice(at)])
    this.#heal()
  }

  #isolate(): void {
    const name = nameOf(this.#victim().id)
    const others = this.#cluster.names().filter((other) => other !== name)
    this.#cluster.network.topology.partition([[name], others])
    this.#heal()
  }

  #cutOneWay(): void {
    const { random, network } = this.#cluster
    const name = nameOf(this.#victim().id)
    const outward = chance(random, 0.5)
    for (const other of this.#cluster.names()) {
      if (other === name || chance(random, 0.3)) continue
      if (outward) network.topology.cut(name, other)
      else network.topology.cut(other, name)
    }
    this.#heal()
  }

  #crash(member: SimRaftMember): void {
    if (member.life === undefined) return
    this.#cluster.crash(member)
    this.#undo(() => this.#cluster.restart(member))
  }

  #crashAll(): void {
    for (const member of this.#cluster.running()) this.#crash(member)
  }

  /** Drops synced entries, on at most a minority of members. Often crashes all others too. */
  #loseEnd(member: SimRaftMember): void {
    const { checker, members, profile, random } = this.#cluster
    const harmed = [...members.values()].filter((each) => each === member || each.cut === 'lost')
    if (2 * harmed.length >= checker.votersFewest(profile.members)) return
    if (chance(random, 0.5)) this.#crashAll()
    else this.#crash(member)
    member.cutLog(between(random, 1, 20))
  }

  /** Crashes all members. Any number of logs then look torn, although none has lost an entry. */
  #powerCut(): void {
    this.#crashAll()
    const { members, random } = this.#cluster
    for (const member of members.values()) if (chance(random, 0.6)) member.cutLog(0)
  }

  /**
   * Forces a contested election. The leader crashes, two members that cannot reach each other
   * campaign in turn, and voters crash with their vote in flight and restart during the election.
   */
  #contest(): void {
    const cluster = this.#cluster
    const { random, profile, network } = cluster
    const leader = cluster.running().find((member) => member.status()?.role === 'leader')
    if (leader !== undefined) this.#crash(leader)
    const [first, second] = shuffled(random, cluster.running())
    if (first === undefined || second === undefined) return
    network.topology.partition([[nameOf(first.id)], [nameOf(second.id)]])
    this.#heal()
    const expired = profile.raft.electionTicks * TICK
    cluster.later(expired, () => {
      this.#stand(first)
      if (!this.#ended && chance(random, 0.3)) this.#standAgain(first)
    })
    cluster.later(expired + between(random, 1, 2 * TICK), () => this.#stand(second))
    cluster.onVoted = (member) => {
      if (member !== first && member !== second) cluster.later(1, () => this.#blink(member))
    }
    cluster.later(2 * expired, () => {
      cluster.onVoted = () => {}
    })
  }

  #stand(member: SimRaftMember): void {
    if (!this.#ended && member.life?.paused === false) member.act((raft) => raft.campaign())
  }

  /** A candidate crashes with a write pending, and campaigns again before all votes arrive. */
  #standAgain(member: SimRaftMember): void {
    const { random } = this.#cluster
    member.diskDelayMax = 20 * TICK
    this.#undo(() => this.#restore(member))
    this.#cluster.later(between(random, 1, TICK / 2), () => {
      this.#blink(member)
      this.#cluster.later(TICK / 2, () => this.#stand(member))
    })
  }

  #blink(member: SimRaftMember): void {
    const cluster = this.#cluster
    if (this.#ended || member.life === undefined) return
    cluster.crash(member)
    cluster.later(between(cluster.random, 1, TICK / 2), () => cluster.restart(member))
  }

  #pause(member: SimRaftMember): void {
    const { life } = member
    if (life === undefined) return
    life.pause()
    this.#undo(() => this.#cluster.resume(life))
  }

  #slow(member: SimRaftMember, what: 'diskDelayMax' | 'applyDelayMax'): void {
    member[what] = between(this.#cluster.random, 5 * TICK, 20 * TICK)
    this.#undo(() => this.#restore(member))
  }

  #badNetwork(): void {
    const { random, network, profile } = this.#cluster
    network.weather = drawWeather(random, true)
    this.#undo(() => {
      network.weather = profile.weather
    })
  }

  #clockSpeed(member: SimRaftMember): void {
    member.tickTime = pick(this.#cluster.random, [TICK / 2, 2 * TICK, 4 * TICK])
    this.#undo(() => this.#restore(member))
  }

  #restore(member: SimRaftMember): void {
    const { profile } = this.#cluster
    member.diskDelayMax = profile.diskDelayMax
    member.applyDelayMax = profile.applyDelayMax
    member.tickTime = TICK
  }
}
