import { assert, ThrottledLog, type Clock, type Log } from '../../../base/index.ts'
import type { PrometheusMetric } from '../../api/prometheus.ts'
import { tooManyRequests } from '../api-error.ts'
import type { ApiUser } from '../authn/user.ts'
import type { AuthzAction } from '../authz/action.ts'
import { isPrivileged } from '../authz/authorize.ts'
import { componentOf } from '../authz/component-refusals.ts'
import type { RequestInfo } from '../http/request-info.ts'
import { BackgroundRequestGate } from './background-request-gate.ts'
import {
  classify,
  distinguisherOf,
  type FlowConfiguration,
  type ResolvedFlowSchema,
} from './classify.ts'
import type { RequestDeadline } from './request-deadline.ts'
import { PriorityLevels, type PriorityLevelState } from './levels.ts'
import { RequestPacer } from './request-pacer.ts'
import { FairSeatQueue, type FlowControlSeatRequest, type FlowLimits } from './fair-seat-queue.ts'

/**
 * One thread serves all requests, so more seats would add no throughput. They would only put more
 * work ahead of each Lease renewal.
 */
export const FLOW_LIMITS: FlowLimits = { seats: 96, seatsPerFlow: 64, queueLength: 2000 }

/** As in kube-apiserver, a request waits for at most this part of its timeout. */
const WAIT_SHARE = 1 / 4
/** How many requests may wait for webhooks, as a multiple of the seats. */
const SUSPENDED_PER_SEAT = 8

/** The priority level of a request, and its flow there. */
interface FlowClassification {
  readonly schema: string
  readonly level: PriorityLevelState
  readonly flow: string
  /** How many requests of the flow may wait. */
  readonly queueLength: number
}

type FlowRejectionReason = 'concurrency-limit' | 'queue-full' | 'time-out'

/** Decides when each request runs, and counts the outcomes. */
export class FlowControl {
  readonly #clock: Clock
  readonly #warnings: ThrottledLog
  readonly #read: () => FlowConfiguration
  readonly #levels: PriorityLevels
  readonly #suspended: FairSeatQueue
  readonly #pacer: RequestPacer
  readonly #background: BackgroundRequestGate
  readonly #unseated = { exempt: 0, long: 0 }
  readonly #dispatched = new Map<string, number>()
  readonly #rejected = { 'concurrency-limit': 0, 'queue-full': 0, 'time-out': 0 }
  #timeouts = 0
  #applied: FlowConfiguration | undefined

  /** `read` returns the same object until a FlowSchema or a priority level changes. */
  constructor(limits: FlowLimits, read: () => FlowConfiguration, clock: Clock, log: Log) {
    this.#clock = clock
    this.#warnings = new ThrottledLog(clock, log)
    this.#read = read
    this.#levels = new PriorityLevels(limits)
    this.#suspended = new FairSeatQueue({
      seats: limits.seats * SUSPENDED_PER_SEAT,
      seatsPerFlow: limits.seatsPerFlow * SUSPENDED_PER_SEAT,
      queueLength: 0,
    })
    this.#pacer = new RequestPacer(clock)
    this.#background = new BackgroundRequestGate(clock)
  }

  /** The FlowSchema of a request. */
  classify(user: ApiUser, action: AuthzAction): ResolvedFlowSchema {
    return classify(this.#configuration(), user, action)
  }

  /**
   * Runs `work` when it is the request's turn, or rejects with a 429. The seat is held until the
   * work has settled and the request has ended: work that outlives its timeout is still load.
   */
  async run<T>(
    user: ApiUser,
    { action, isBackground }: Pick<RequestInfo, 'action' | 'isBackground'>,
    deadline: RequestDeadline,
    work: () => Promise<T>,
  ): Promise<T> {
    deadline.check()
    const { timeoutMs } = deadline
    let release: () => void
    if (timeoutMs === undefined) release = this.#runUnseated('long')
    else if (isExempt(action)) release = this.#runUnseated('exempt')
    else {
      if (isBackground && mayGiveWay(user)) await this.#background.countInLull(deadline)
      else this.#background.count(deadline)
      deadline.check()
      // Again, because the schemas may have changed while the request was authorized.
      const schema = this.classify(user, action)
      const place = this.#placeOf(schema, user, action)
      const { level, flow } = place
      if (!level.seats.tryTake(flow))
        await this.#wait(place, user, deadline, timeoutMs * WAIT_SHARE)
      release = () => this.#levels.release(level, flow)
      await this.#pacer.next()
      this.#count(schema.spec.priorityLevelConfiguration.name)
      deadline.onSuspend = () => (release = this.#suspend(user.name, release))
    }
    deadline.onEnd(() => (this.#timeouts += Number(deadline.isExceeded)))
    try {
      return await work()
    } finally {
      deadline.onSuspend = undefined
      deadline.onEnd(release)
    }
  }

  /** The state and the counts, under kube-apiserver's names. */
  metrics(): readonly PrometheusMetric[] {
    const { exempt, long } = this.#unseated
    const byLevel = (
      readMetric: (seats: FairSeatQueue, name: string) => number,
    ): Record<string, number> =>
      Object.fromEntries(
        [...this.#levels.all].map(([name, { seats }]) => [name, readMetric(seats, name)]),
      )
    const level = 'priority_level'
    return [
      {
        name: 'apiserver_flowcontrol_current_executing_requests',
        help: 'Number of requests that are running, without long-running ones.',
        label: level,
        values: byLevel(({ running }, name) => running + (name === 'exempt' ? exempt : 0)),
      },
      {
        name: 'apiserver_flowcontrol_current_inqueue_requests',
        help: 'Number of requests that wait for a seat.',
        label: level,
        values: byLevel(({ waiting }) => waiting),
      },
      {
        name: 'apiserver_flowcontrol_nominal_limit_seats',
        help: 'Number of seats that a priority level has without borrowing.',
        label: level,
        values: byLevel(({ limits }) => limits.seats),
      },
      {
        name: 'apiserver_flowcontrol_dispatched_requests_total',
        help: 'Number of requests that have started, without long-running ones.',
        label: level,
        values: byLevel((_, name) => this.#dispatched.get(name) ?? 0),
      },
      {
        name: 'apiserver_flowcontrol_rejected_requests_total',
        help: 'Number of requests that were answered with 429.',
        label: 'reason',
        values: this.#rejected,
      },
      { name: 'apiserver_longrunning_requests', help: 'Number of open streams.', value: long },
      {
        name: 'apiserver_request_terminations_total',
        help: 'Number of running requests that their timeout ended.',
        value: this.#timeouts,
      },
    ]
  }

  #configuration(): FlowConfiguration {
    const configuration = this.#read()
    if (configuration === this.#applied) return configuration
    this.#applied = configuration
    this.#levels.configure(configuration.levels)
    for (const name of this.#dispatched.keys()) {
      if (!this.#levels.all.has(name)) this.#dispatched.delete(name)
    }
    return configuration
  }

  /**
   * The cluster's own components have no rate limit of their own, and rely on the queue. So each is
   * a flow with no bound but that of its level, and so is each user of an exempt level.
   */
  #placeOf(schema: ResolvedFlowSchema, user: ApiUser, action: AuthzAction): FlowClassification {
    const level = this.#levels.all.get(schema.spec.priorityLevelConfiguration.name)
    assert(level !== undefined, 'the level of a schema exists')
    const { flowQueueLength: length } = level
    const flow = `${schema.name} ${distinguisherOf(schema, user, action)}`
    const isOwnFlow = length === Infinity || (length > 0 && componentOf(user) !== undefined)
    if (!isOwnFlow) return { schema: schema.name, level, flow, queueLength: length }
    return { schema: schema.name, level, flow: `${flow} ${user.name}`, queueLength: Infinity }
  }

  #count(level: string): void {
    this.#dispatched.set(level, (this.#dispatched.get(level) ?? 0) + 1)
  }

  /** Moves a request from its seat to the suspended ones, and returns how to release it there. */
  #suspend(user: string, releaseSeat: () => void): () => void {
    if (!this.#suspended.tryTake(user)) {
      this.#rejected['queue-full']++
      throw tooManyRequests()
    }
    releaseSeat()
    return () => this.#suspended.release(user)
  }

  #runUnseated(level: 'exempt' | 'long'): () => void {
    if (level === 'exempt') this.#count(level)
    this.#unseated[level]++
    return () => {
      this.#unseated[level]--
    }
  }

  #wait(
    place: FlowClassification,
    user: ApiUser,
    deadline: RequestDeadline,
    waitMs: number,
  ): Promise<void> {
    const { schema, level, flow, queueLength } = place
    return new Promise((resolve, reject) => {
      const refuse = (reason: FlowRejectionReason): void => {
        this.#rejected[reason]++
        this.#warnings.warn('the Kubernetes API is overloaded; answering 429', {
          user: user.name,
          schema,
          reason,
        })
        reject(tooManyRequests())
      }
      if (queueLength === 0) return refuse('concurrency-limit')
      if (level.seats.waitingIn(flow) >= queueLength) return refuse('queue-full')
      const applicant: FlowControlSeatRequest = {
        flow,
        seat: resolve,
        refuse: () => refuse('queue-full'),
      }
      const timer = this.#clock.after(waitMs, () => {
        if (level.seats.withdraw(applicant)) refuse('time-out')
      })
      this.#levels.enqueue(level, applicant)
      deadline.onEnd(() => {
        timer.cancel()
        if (level.seats.withdraw(applicant)) reject(tooManyRequests())
      })
    })
  }
}

/** Any other user could park more requests in the background than its level may queue. */
function mayGiveWay(user: ApiUser): boolean {
  return isPrivileged(user) || componentOf(user) !== undefined
}

/**
 * Leases and node status never wait. If they were late, leaders and nodes would be given up, and
 * the recovery would add to the overload. Metrics are needed most at that time.
 */
function isExempt(action: AuthzAction): boolean {
  if (action.type === 'path') return action.path === '/metrics'
  const { group, resource, subresource, verb } = action
  if (verb === 'list' || verb === 'deletecollection') return false
  if (group === 'coordination.k8s.io') return resource === 'leases'
  return group === '' && resource === 'nodes' && subresource === 'status'
}
