// Nodes may disagree on the holder of an address, so the LAN decides: a node takes an address
// only if no host answers for it, and gives it up if another does. A move breaks before it makes.
// That loses no packet, because clients go on sending to the former holder, which forwards them.
import { aborted, backoffMs, errorText, sleep, type BackoffDelays } from '../../../base/index.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { normal, warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import type { ArpCheckMode } from '../host/arp.ts'
import type { FloatingIpHolderChoice } from './ranking.ts'
import { isUnreachable, type PeerNodeHealth } from './peer-node-health-table.ts'

const PAUSE: BackoffDelays = { firstMs: 100, maxMs: 2000 }
/** A conflict that has lasted for this many checks is no hand-over, and is checked seldom. */
const LASTING = { checks: 60, pauseMs: 15_000 }
/** The checks and announcements after a change. One may be lost, or cross a rival's. */
const REPEATS = 3
/**
 * How long a holder waits for its rival to go first. A node that has lost several peers was
 * probably cut off itself, and has no clients.
 */
const PATIENCE_MS = { cutOff: 0, standIn: 2000, rightful: 5000 }
/** A rival that answers for this long is reported, even if it may be a suspected node. */
const DOUBT_MS = 30_000

const CAUSES: Partial<Record<PeerNodeHealth, string>> = {
  silent: 'does not answer',
  unheard: 'does not answer',
  unattended: 'has no running agent',
  starting: 'has booted',
  leaving: 'shuts down',
}

/** One address, as one node can act on it. */
export interface FloatingIpHandle {
  readonly address: string
  /** Whether another host answers for it. */
  isAnswered(check: ArpCheckMode): Promise<boolean>
  /** `former` is the node that has held it, if that is known. */
  take(former: string | undefined): Promise<void>
  announce(): void
  release(): Promise<void>
  report(event: KubeEventDraft): void
}

/** Holds one address while it falls to this node. */
export class FloatingIpHolder {
  readonly #deps: Omit<KubeClientDeps, 'client'>
  readonly #name: string
  readonly #lan: FloatingIpHandle
  #choice: FloatingIpHolderChoice = { holder: undefined, passed: [] }
  #suspects: readonly PeerNodeHealth[] = []
  #former: string | undefined
  #isHeld: boolean
  #isRunning = false
  /** The checks since the last change. */
  #checks = 0
  /** Since when each check was answered. */
  #rivalSince: number | undefined
  #wake = new AbortController()

  /** An address stays when its agent ends, so the next agent may find it held. */
  constructor(
    deps: Omit<KubeClientDeps, 'client'>,
    name: string,
    lan: FloatingIpHandle,
    isHeld: boolean,
  ) {
    this.#deps = deps
    this.#name = name
    this.#lan = lan
    this.#isHeld = isHeld
  }

  get isHeld(): boolean {
    return this.#isHeld
  }

  get isIdle(): boolean {
    return !this.#isRunning
  }

  /** Each of the `suspects` may hold the address too, and come back with it. */
  follow(choice: FloatingIpHolderChoice, suspects: readonly PeerNodeHealth[]): void {
    const isNews = factsOf(choice, suspects) !== factsOf(this.#choice, this.#suspects)
    this.#suspects = suspects
    this.#choice = choice
    if (!this.#isMine) this.#former = choice.holder
    if (isNews || !this.#isRunning) this.#recheck()
  }

  #recheck(): void {
    this.#checks = 0
    this.#wake.abort()
    if (!this.#isRunning) void this.#run()
  }

  /** Call it when another program has removed the address. */
  onLost(): void {
    this.#isHeld = false
    this.#recheck()
  }

  get #isMine(): boolean {
    return this.#choice.holder === this.#name
  }

  get #seemsCutOff(): boolean {
    return this.#suspects.length > 1
  }

  async #run(): Promise<void> {
    const { clock, random, signal } = this.#deps
    this.#isRunning = true
    while (!signal.aborted && (this.#isMine || this.#isHeld)) {
      const { signal: woken } = (this.#wake = new AbortController())
      const checks = ++this.#checks
      await (this.#isMine ? this.#check() : this.#release()).catch((error: unknown) => {
        this.#lan.report(warning('AddressNotAnnounced', errorText(error)))
      })
      const pauseMs = checks > LASTING.checks ? LASTING.pauseMs : backoffMs(PAUSE, checks, random)
      await (this.#isSettled() ? aborted(woken) : sleep(clock, pauseMs, woken)).catch(() => {})
    }
    this.#isRunning = false
    this.#rivalSince = undefined
  }

  /** The checks go on while there may be a rival, since that may answer only by ARP. */
  #isSettled(): boolean {
    const isAlone = this.#isMine && this.#choice.passed.length === 0 && this.#suspects.length === 0
    return isAlone && this.#isHeld && this.#rivalSince === undefined && this.#checks >= REPEATS
  }

  async #check(): Promise<void> {
    const { passed } = this.#choice
    const isGone = passed.length > 0 && passed.every(({ health }) => isUnreachable(health))
    const beforeTaking = isGone && this.#checks === 1 ? 'hasty' : 'thorough'
    const isAnswered = await this.#lan.isAnswered(this.#isHeld ? 'routine' : beforeTaking)
    if (!this.#isMine || this.#deps.signal.aborted) return
    // A rival that has come must be watched, and the clients of one that has gone must be told.
    if (isAnswered === (this.#rivalSince === undefined)) this.#checks = 1
    this.#rivalSince = isAnswered ? (this.#rivalSince ?? this.#deps.clock.now()) : undefined
    if (this.#rivalSince !== undefined) return this.#giveWay(this.#rivalSince)
    if (!this.#isHeld) await this.#take()
    // A deaf node is still heard, and must not have the last word.
    if (this.#checks <= (this.#seemsCutOff ? 1 : REPEATS)) this.#lan.announce()
  }

  async #giveWay(rivalSince: number): Promise<void> {
    const forMs = this.#deps.clock.now() - rivalSince
    const claim = this.#choice.passed.length === 0 ? 'rightful' : 'standIn'
    const patienceMs = PATIENCE_MS[this.#seemsCutOff ? 'cutOff' : claim]
    if (this.#isHeld && forMs >= patienceMs) await this.#release()
    const inUse = `${this.#lan.address} is in use on the LAN, so the node does not announce it`
    if (claim === 'rightful' && this.#suspects.length === 0) {
      if (forMs < patienceMs) return
      throw new Error(inUse)
    }
    // A node that answers and comes first keeps the address rightly, as while its agent restarts.
    const isExplained = this.#choice.passed.some(({ health }) => !isUnreachable(health))
    if (isExplained || forMs < DOUBT_MS) return
    throw new Error(`${inUse}; another host has it, or a node that does not answer probes`)
  }

  async #take(): Promise<void> {
    const former = this.#former
    await this.#lan.take(former)
    this.#deps.log.info('took an address', { address: this.#lan.address })
    this.#isHeld = true
    this.#checks = 0
    if (former === undefined) return
    if (this.#isMine) this.#former = undefined
    const health = this.#choice.passed.find(({ name }) => name === former)?.health
    const cause = CAUSES[health ?? 'trusted'] ?? 'is no longer the first node with a ready pod'
    const message = `${this.#lan.address} has moved to ${this.#name}, because ${former} ${cause}`
    this.#lan.report(normal('AddressMoved', message))
  }

  async #release(): Promise<void> {
    await this.#lan.release()
    this.#deps.log.info('released an address', { address: this.#lan.address })
    this.#isHeld = false
  }
}

function factsOf(
  { holder, passed }: FloatingIpHolderChoice,
  suspects: readonly PeerNodeHealth[],
): string {
  return [...suspects, holder, ...passed.flatMap(({ name, health }) => [name, health])].join()
}
