import { KeyedLock } from '../../../../base/index.ts'
import { parseTerm, reportOf } from '../../../api/objects/volume-placement.ts'
import { problemText, type Duty } from './duty.ts'
import { retireFiles } from './leaving.ts'
import type { PeerRequest, Pipes } from '../engines/volume-files.ts'

/** For the guard to wake and kill, and for clocks that run at different rates. */
const MARGIN = { ms: 2000, share: 0.02 }
/** After a power cut of both nodes the holder has newer files, and may boot more slowly. */
const FIRST_CONTACT_MS = 60_000
const LOOK_MS = 3000
/** An agent that stops has no watches any more. */
const WITHDRAWN_LOOK_MS = 100

/** The duty of the node that gets the copy. */
export class Receiver {
  readonly #duty: Duty
  readonly #turns = new KeyedLock()
  #transfer = new AbortController()
  #obstacle: string | undefined = 'it has only begun to receive the volume'
  /** The term of this duty's promises. It is never used again once it has expired. */
  #term: string | undefined
  /** No promise of this node is younger, also none of an earlier agent. */
  #promisedAt: number
  #hasPromised = false

  constructor(duty: Duty) {
    this.#duty = duty
    this.#promisedAt = duty.parts.clock.now()
  }

  /** Ends with the duty, when nothing of it touches the disk any more. */
  async run(): Promise<void> {
    const duty = this.#duty
    try {
      await duty.insist(() => retireFiles(duty))
      await duty.insist(() => this.#watch())
    } finally {
      await this.#inTurn(async () => {}).catch(() => undefined)
    }
  }

  /** The caller has checked that the request is the holder's, in this epoch. */
  async serve(request: PeerRequest, pipes?: Pipes): Promise<unknown> {
    const { files, nodeName, signal } = this.#duty.parts
    signal.throwIfAborted()
    if (request.verb === 'renew') return this.#promise()
    if (this.#obstacle !== undefined) throw new Error(this.#obstacle)
    // Only a node that has a report learns that it must delete its copy again.
    if (reportOf(this.#duty.placement, nodeName).serial === undefined) {
      throw new Error('it has not yet reached the API server')
    }
    const answer = await this.#inTurn((ending) => files.serve(request, ending, pipes))
    if (pipes !== undefined) await this.#duty.survey()
    return answer
  }

  /** For an agent that is stopped. The holder may lose the API together with this machine. */
  async withdraw(): Promise<void> {
    const duty = this.#duty
    await duty.report({ isStopping: true })
    for (;;) {
      const now = await duty.parts.read()
      if (now === undefined || reportOf(now, now.spec.holder).term === undefined) return
      await duty.pause(WITHDRAWN_LOOK_MS)
    }
  }

  /** The holder makes one request at a time, so it has given up any that still runs. */
  #inTurn<Result>(work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    this.#transfer.abort()
    const { signal } = (this.#transfer = new AbortController())
    return this.#turns.hold([''], () => {
      signal.throwIfAborted()
      return work(signal)
    })
  }

  #promise(): string {
    const { clock, random, nodeName } = this.#duty.parts
    const { leaseMs = 0 } = this.#duty.placement.spec.replication ?? {}
    this.#term ??= `${nodeName}/${leaseMs}/${random.next().toString(36).slice(2)}`
    this.#promisedAt = clock.now()
    this.#hasPromised = true
    return this.#term
  }

  async #watch(): Promise<never> {
    const duty = this.#duty
    const { clock, files, nodeName } = duty.parts
    for (;;) {
      this.#obstacle = await files
        .prepare(duty.placement.spec.capacityBytes)
        .then(() => undefined, problemText)
      const { point } = await duty.survey()
      const { holder, epoch } = duty.placement.spec
      const { term } = reportOf(duty.placement, holder)
      const { node, leaseMs } = parseTerm(term)
      const waitMs = Math.max(leaseMs, this.#hasPromised ? 0 : FIRST_CONTACT_MS)
      const leftMs = this.#promisedAt + waitMs * (1 + MARGIN.share) + MARGIN.ms - clock.now()
      duty.note({ epoch, refusal: this.#obstacle, problem: undefined })
      if (node === nodeName && leftMs <= 0) {
        this.#term = undefined
        duty.note({ expired: term, point })
      }
      await duty.pause(leftMs > 0 ? Math.min(leftMs, LOOK_MS) : LOOK_MS)
    }
  }
}
