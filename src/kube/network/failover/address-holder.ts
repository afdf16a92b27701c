// Nodes may disagree on who should hold an address, so the LAN decides: a node takes an address
// only if no host answers for it, and gives it up if another does. A move breaks before it makes.
// That loses no packet, because clients go on sending to the former holder, which forwards them.
import { aborted, backoffMs, errorText, sleep, type Backoff } from '../../../base/index.ts'
import type { ClientDeps } from '../../client/deps.ts'
import { normal, warning, type EventDraft } from '../../client/events.ts'
import type { Check } from '../host/lan-address.ts'
import type { Choice } from './ranking.ts'
import type { Standing } from './standings.ts'

const PAUSE: Backoff = { firstMs: 100, maxMs: 2000 }
/** A conflict that has lasted for this many checks is no hand-over, and is checked seldom. */
const LASTING = { checks: 60, pauseMs: 15_000 }
/** The checks and announcements after a change. One may be lost, or cross a rival's. */
const REPEATS = 3
const ANSWERS_BEFORE_WARNING = 7

const CAUSES: Partial<Record<Standing, string>> = {
  silent: 'does not answer',
  unheard: 'does not answer',
  unattended: 'has no running agent',
  starting: 'has booted',
  leaving: 'shuts down',
}

/** One address, as one node can act on it. */
export interface LanAddress {
  readonly address: string
  /** Whether another host answers for it. */
  isAnswered(check: Check): Promise<boolean>
  /** `former` is the node that has held it, if that is known. */
  take(former: string | undefined): Promise<void>
  announce(): void
  release(): Promise<void>
  report(event: EventDraft): void
}

/** Holds one address while it falls to this node. */
export class AddressHolder {
  readonly #deps: Omit<ClientDeps, 'client'>
  readonly #name: string
  readonly #lan: LanAddress
  #choice: Choice = { holder: undefined, passed: [] }
  #unreachable = ''
  #former: string | undefined
  #isHeld: boolean
  #isRunning = false
  /** The checks since the last change, and how many of them in a row were answered. */
  #checks = 0
  #answers = 0
  #wake = new AbortController()

  /** An address stays when its agent ends, so the next agent may find it held. */
  constructor(deps: Omit<ClientDeps, 'client'>, name: string, lan: LanAddress, isHeld: boolean) {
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

  /** Each of the `unreachable` nodes may hold the address too, and come back with it. */
  follow(choice: Choice, unreachable: readonly string[]): void {
    const isNews =
      factsOf(choice) !== factsOf(this.#choice) || unreachable.join() !== this.#unreachable
    this.#unreachable = unreachable.join()
    this.#choice = choice
    if (!this.#isMine) this.#former = choice.holder
    if (isNews || !this.#isRunning) this.#recheck()
  }

  #recheck(): void {
    this.#checks = 0
    this.#answers = 0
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
  }

  /** The checks go on while there may be a rival, since that may answer only by ARP. */
  #isSettled(): boolean {
    const isAlone = this.#isMine && this.#choice.passed.length === 0 && this.#unreachable === ''
    return isAlone && this.#isHeld && this.#answers === 0 && this.#checks >= REPEATS
  }

  async #check(): Promise<void> {
    const { passed } = this.#choice
    const isGone = passed.length > 0 && passed.every(({ standing }) => standing !== 'unattended')
    const beforeTaking = isGone && this.#checks === 1 ? 'hasty' : 'thorough'
    const isAnswered = await this.#lan.isAnswered(this.#isHeld ? 'routine' : beforeTaking)
    if (!this.#isMine || this.#deps.signal.aborted) return
    // A rival has gone, and its clients must be told.
    if (!isAnswered && this.#answers > 0) this.#checks = 1
    this.#answers = isAnswered ? this.#answers + 1 : 0
    if (isAnswered) return this.#giveWay()
    if (!this.#isHeld) await this.#take()
    if (this.#checks <= REPEATS) this.#lan.announce()
  }

  /** The rightful holder waits for its rival to go first. */
  async #giveWay(): Promise<void> {
    const isRightful = this.#choice.passed.length === 0
    if (this.#isHeld && (!isRightful || this.#answers > REPEATS)) await this.#release()
    if (!isRightful || this.#answers < ANSWERS_BEFORE_WARNING) return
    throw new Error(`${this.#lan.address} is in use on the LAN, so the node does not announce it`)
  }

  async #take(): Promise<void> {
    const former = this.#former
    await this.#lan.take(former)
    this.#deps.log.info('took an address', { address: this.#lan.address })
    this.#isHeld = true
    this.#checks = 0
    if (former === undefined) return
    if (this.#isMine) this.#former = undefined
    const standing = this.#choice.passed.find(({ name }) => name === former)?.standing
    const cause = CAUSES[standing ?? 'trusted'] ?? 'is no longer the first node with a ready pod'
    const message = `${this.#lan.address} has moved to ${this.#name}, because ${former} ${cause}`
    this.#lan.report(normal('AddressMoved', message))
  }

  async #release(): Promise<void> {
    await this.#lan.release()
    this.#deps.log.info('released an address', { address: this.#lan.address })
    this.#isHeld = false
  }
}

function factsOf({ holder, passed }: Choice): string {
  return [holder, ...passed.flatMap(({ name, standing }) => [name, standing])].join()
}
