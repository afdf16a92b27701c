import {
  FairQueue,
  MILLISECOND_COST,
  REQUEST_COST,
  Later,
  type Clock,
  type LaterListener,
} from '../../../base/index.ts'
import {
  LIMITS,
  Measure,
  MemberError,
  TOO_MANY_REQUESTS,
  type Caller,
  type LoadAccount,
  type Member,
} from '../../member/index.ts'

/** The time for reads in one turn of the event loop, beside a light client. */
const SHARED_SLICE_MS = 1
/** Above this many waiting reads, the newest of the client with the most is refused. */
const WAITING_MAX = 100_000

const CANCELLED = new MemberError('cancelled', 'the client cancelled the call')

/** A read of the state that runs to its end at once. */
export type ShortRead<Request, Call, Reply> = (
  request: Request,
  call: Call,
  account: LoadAccount,
) => Reply

/** A read that waits for its read index, or for its client's turn. */
class WaitingRead<Reply> extends Later<Reply> implements LaterListener<void> {
  cost = 0
  readonly account: LoadAccount
  readonly #scheduler: ReadScheduler
  readonly #read: ShortRead<never, never, Reply>
  readonly #request: unknown
  readonly #call: Caller

  constructor(
    scheduler: ReadScheduler,
    read: ShortRead<never, never, Reply>,
    request: unknown,
    call: Caller,
    account: LoadAccount,
  ) {
    super()
    this.#scheduler = scheduler
    this.#read = read
    this.#request = request
    this.#call = call
    this.account = account
  }

  onValue(): void {
    this.#scheduler.start(this)
  }

  onError(error: unknown): void {
    this.fail(error)
  }

  run(): void {
    if (this.#call.aborted) return this.fail(CANCELLED)
    let reply
    try {
      const request = this.#request as never
      reply = this.#scheduler.timed(this.#read, request, this.#call as never, this.account)
    } catch (error) {
      return this.fail(error)
    }
    this.settle(reply)
  }
}

/**
 * Runs short reads, and counts their time. They run as they come until they have used a slice.
 * Later ones then wait for the next turns of the event loop, in which the clients get equal time.
 */
export class ReadScheduler {
  readonly #member: Pick<Member, 'linearizable' | 'load'>
  readonly #clock: Pick<Clock, 'defer' | 'now'>
  readonly #waiting = new FairQueue<
    Pick<WaitingRead<unknown>, 'cost' | 'account' | 'run' | 'fail'>
  >()
  /** The time of the reads since the event loop last had a turn for certain. */
  #spentMs = 0
  /** Whether the slice is used up, and the next one scheduled. */
  #isDue = false

  constructor(member: Pick<Member, 'linearizable' | 'load'>, clock: Pick<Clock, 'defer' | 'now'>) {
    this.#member = member
    this.#clock = clock
  }

  /** Runs `read`, after a read index unless it is serializable. */
  run<Request, Call extends Caller, Reply>(
    serializable: boolean,
    read: ShortRead<Request, Call, Reply>,
    request: Request,
    call: Call,
    account: LoadAccount,
  ): Reply | Later<Reply> {
    if (serializable && !this.#isDue) return this.timed(read, request, call, account)
    const waiting = new WaitingRead(this, read, request, call, account)
    if (serializable) this.start(waiting)
    else this.#member.linearizable().listen(waiting)
    return waiting
  }

  /** Runs a read that needs nothing more, now or in its turn. */
  start<Reply>(read: WaitingRead<Reply>): void {
    if (!this.#isDue) return read.run()
    const { connection } = read.account
    read.cost = REQUEST_COST + Math.round(connection.readMs * MILLISECOND_COST)
    read.account.add(Measure.delayed, 1)
    this.#waiting.push(connection.path, read)
    if (this.#waiting.length <= WAITING_MAX) return
    const refused = this.#waiting.dropHeaviest()
    refused?.account.add(Measure.refused, 1)
    refused?.fail(TOO_MANY_REQUESTS)
  }

  /** Runs a read now. */
  timed<Request, Call, Reply>(
    read: ShortRead<Request, Call, Reply>,
    request: Request,
    call: Call,
    account: LoadAccount,
  ): Reply {
    const since = this.#clock.now()
    try {
      return read(request, call, account)
    } finally {
      const tookMs = this.#clock.now() - since
      account.add(Measure.busyMs, tookMs)
      account.connection.readMs = tookMs
      this.#spentMs += tookMs
      if (!this.#hasTime) this.#schedule()
    }
  }

  get #hasTime(): boolean {
    return this.#spentMs < (this.#member.load.mix.isShared ? SHARED_SLICE_MS : LIMITS.sliceMs)
  }

  #schedule(): void {
    if (this.#isDue) return
    this.#isDue = true
    this.#clock.defer(() => {
      this.#spentMs = 0
      while (this.#waiting.length > 0 && this.#hasTime) this.#waiting.shift()?.run()
      this.#isDue = false
      if (this.#waiting.length > 0 || !this.#hasTime) this.#schedule()
    })
  }
}
