import { setMaxListeners } from 'node:events'
import { errorText, sleep, type Clock, type Log, type Timer } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { ApiRefusal, type ApiClient } from './api-client.ts'
import { partOf, textIn } from '../api/json.ts'
import { microTimeText } from '../api/times.ts'

const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases'
const LEASE_DURATION_S = 15
const RENEW_MS = 5000
/** A leader that has not renewed for this long stops, before another candidate may take over. */
const RENEW_DEADLINE_MS = 10_000
const RETRY_MS = 2000

/** A Lease with a renew time this old has expired, even allowing for clock skew. */
const SURELY_EXPIRED_MS = 60_000

/**
 * Runs `work` while this process holds the Lease `name` in kube-system, as Kubernetes' controllers
 * do. The signal passed to `work` aborts when the Lease is lost, and the process then competes for
 * it again.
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
    // Every watch of every controller listens to this signal, more than Node allows without a
    // warning.
    setMaxListeners(0, leading)
    const working = work(leading).catch((error: unknown) => {
      log.warn('the controllers failed', { error: errorText(error) })
    })
    // A timer enforces the deadline, because a renewal may hang.
    const endInTime = (): Timer => {
      return clock.after(Math.max(0, askedAt + RENEW_DEADLINE_MS - clock.now()), () =>
        losing.abort(),
      )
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

/** Waits until the next renewal is due. False if the signal aborts first. */
function slept(clock: Clock, signal: AbortSignal): Promise<boolean> {
  return sleep(clock, RENEW_MS, signal).then(
    () => true,
    () => false,
  )
}

/** The dependencies of leader election. */
export interface LeadWorld {
  readonly api: ApiClient
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

/** One candidate's view of the Lease. */
class LeaderLease {
  readonly #world: LeadWorld
  readonly #name: string
  readonly #holder: string
  /** The last renewal by another holder, and when this candidate first saw it. */
  #renewal = ''
  #seenAt = 0

  constructor(world: LeadWorld, name: string, holder: string) {
    this.#world = world
    this.#name = name
    this.#holder = holder
  }

  /**
   * Acquires or renews the Lease. False if another candidate holds it; rejects if that is unknown.
   */
  async hold(): Promise<boolean> {
    const { api, clock } = this.#world
    const now = microTimeText(clock.wallTime())
    const held = {
      holderIdentity: this.#holder,
      leaseDurationSeconds: LEASE_DURATION_S,
      renewTime: now,
    }
    const path = `${LEASES}/${this.#name}`
    let live: JsonObject
    try {
      live = await api.call('GET', path)
    } catch (error) {
      if (!(error instanceof ApiRefusal) || error.code !== 'NotFound') throw error
      const metadata = { name: this.#name }
      const lease = { kind: 'Lease', apiVersion: 'coordination.k8s.io/v1', metadata }
      await api.call('POST', LEASES, { ...lease, spec: { ...held, acquireTime: now } })
      return true
    }
    const spec = partOf(live, 'spec')
    const isMine = textIn(spec, 'holderIdentity') === this.#holder
    if (!isMine && !this.#hasExpired(spec)) return false
    const taken = isMine ? {} : { acquireTime: now }
    // The update carries the resourceVersion that was read, so only one of two candidates wins.
    await api.call('PUT', path, { ...live, spec: { ...spec, ...held, ...taken } })
    return true
  }

  /**
   * Whether the Lease has expired. As in client-go, the age counts from when this candidate saw the
   * renewal, because the holder's clock may be wrong.
   */
  #hasExpired(spec: JsonObject): boolean {
    const { clock } = this.#world
    const renewTime = textIn(spec, 'renewTime')
    const renewal = `${textIn(spec, 'holderIdentity')} ${renewTime}`
    if (renewal !== this.#renewal) {
      this.#renewal = renewal
      this.#seenAt = clock.now()
    }
    if (clock.wallTime() - Date.parse(renewTime) > SURELY_EXPIRED_MS) return true
    return clock.now() - this.#seenAt >= LEASE_DURATION_S * 1000
  }
}
