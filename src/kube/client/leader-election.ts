import { setMaxListeners } from 'node:events'
import { errorText, sleep, type Clock, type Log, type Timer } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { ApiRefusal, type ApiClient } from './api-client.ts'
import { partOf, textIn } from '../api/json.ts'
import { microTimeText } from '../api/times.ts'

const PLACE = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases'
const HOLD_S = 15
const RENEW_MS = 5000
/** Who has not renewed it for so long ends his work, before another may begin. */
const LEAD_MS = 10_000
const RETRY_MS = 2000

/** A lease as old as that is over, whoever's clock is wrong. */
const SURELY_OVER_MS = 60_000

/**
 * Runs `work` while this program holds a lease that its equals wait for, as Kubernetes' own
 * controllers do: one is at work, and another takes over when it is gone.
 */
export async function whileLeading(
  world: LeadWorld,
  { name, holder }: { readonly name: string; readonly holder: string },
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { clock, log, signal } = world
  const lease = new LeaderLease(world, name, holder)
  while (!signal.aborted) {
    let askedAt = clock.now()
    if (!(await lease.hold().catch(() => false))) {
      await sleep(clock, RETRY_MS, signal).catch(() => undefined)
      continue
    }
    const losing = new AbortController()
    const leading = AbortSignal.any([signal, losing.signal])
    // Each watch of each controller listens, and Node would warn of so many.
    setMaxListeners(0, leading)
    const working = work(leading).catch((error: unknown) => {
      log.warn('controllers ended', { error: errorText(error) })
    })
    // By the clock, since a renewal may hang.
    const endInTime = (): Timer => {
      return clock.after(Math.max(0, askedAt + LEAD_MS - clock.now()), () => losing.abort())
    }
    let ending = endInTime()
    while (await slept(clock, leading)) {
      askedAt = clock.now()
      const isHeld = await lease.hold().catch(() => undefined)
      if (isHeld === false) losing.abort()
      if (isHeld !== true) continue
      ending.cancel()
      ending = endInTime()
    }
    ending.cancel()
    await working
  }
}

/** False when the signal came before the next renewal. */
function slept(clock: Clock, signal: AbortSignal): Promise<boolean> {
  return sleep(clock, RENEW_MS, signal).then(
    () => true,
    () => false,
  )
}

/** What leading takes. */
export interface LeadWorld {
  readonly api: ApiClient
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

/** The lease as one of those sees it who want it. */
class LeaderLease {
  readonly #world: LeadWorld
  readonly #name: string
  readonly #holder: string
  /** The last renewal by somebody else, and when it was first seen. */
  #renewal = ''
  #seenAt = 0

  constructor(world: LeadWorld, name: string, holder: string) {
    this.#world = world
    this.#name = name
    this.#holder = holder
  }

  /** Takes or renews it; false while somebody else has it. Rejects when that is not known. */
  async hold(): Promise<boolean> {
    const { api, clock } = this.#world
    const now = microTimeText(clock.wallTime())
    const held = { holderIdentity: this.#holder, leaseDurationSeconds: HOLD_S, renewTime: now }
    const place = `${PLACE}/${this.#name}`
    let live: JsonObject
    try {
      live = await api.call('GET', place)
    } catch (error) {
      if (!(error instanceof ApiRefusal) || error.code !== 'NotFound') throw error
      const metadata = { name: this.#name }
      const lease = { kind: 'Lease', apiVersion: 'coordination.k8s.io/v1', metadata }
      await api.call('POST', PLACE, { ...lease, spec: { ...held, acquireTime: now } })
      return true
    }
    const spec = partOf(live, 'spec')
    const isMine = textIn(spec, 'holderIdentity') === this.#holder
    if (!isMine && !this.#isOver(spec)) return false
    const taken = isMine ? {} : { acquireTime: now }
    // The version that was read: of two who take it at once, one is refused.
    await api.call('PUT', place, { ...live, spec: { ...spec, ...held, ...taken } })
    return true
  }

  /**
   * Whether its holder has not renewed it for too long. That is measured here from when the renewal
   * was seen, as in Kubernetes: his clock may be wrong.
   */
  #isOver(spec: JsonObject): boolean {
    const { clock } = this.#world
    const renewTime = textIn(spec, 'renewTime')
    const renewal = `${textIn(spec, 'holderIdentity')} ${renewTime}`
    if (renewal !== this.#renewal) [this.#renewal, this.#seenAt] = [renewal, clock.now()]
    if (clock.wallTime() - Date.parse(renewTime) > SURELY_OVER_MS) return true
    return clock.now() - this.#seenAt >= HOLD_S * 1000
  }
}
