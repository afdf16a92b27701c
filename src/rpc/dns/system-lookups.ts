import type { LookupAddress, LookupOptions } from 'node:dns'
import { lookup, reverse } from 'node:dns/promises'
import type { LookupFunction } from 'node:net'
import type { Clock } from '../../base/index.ts'
import { SharedLookups } from './shared-lookups.ts'

/** An answer that came too late for one attempt serves the attempts of this long. */
const STALE_MS = 30_000

const clock: Pick<Clock, 'now' | 'after'> = {
  now: () => performance.now(),
  after: (milliseconds, run) => {
    const timer = setTimeout(run, milliseconds)
    return { cancel: () => clearTimeout(timer) }
  },
}

const forward = new SharedLookups<LookupAddress[]>(clock)
const backward = new SharedLookups<string[]>(clock)

/** The IP addresses of a host. Rejects as `dns.lookup` does. */
export async function hostAddressesOf(host: string): Promise<readonly string[]> {
  return (await lookupAll(host, {}, STALE_MS)).map(({ address }) => address)
}

/** The names in the PTR records of an IP address. Rejects as `dns.reverse` does. */
export function hostNamesOf(address: string): Promise<readonly string[]> {
  return backward.get(address, STALE_MS, () => reverse(address))
}

/** The `lookup` option of `net.connect`. See {@link SharedLookups.get} for `staleMsMax`. */
export function socketLookup(staleMsMax = STALE_MS): LookupFunction {
  return (host, options, done) => {
    lookupAll(host, options, staleMsMax).then(
      (all) => (options.all ? done(null, all) : done(null, all[0]?.address ?? '', all[0]?.family)),
      (error: NodeJS.ErrnoException) => done(error, ''),
    )
  }
}

function lookupAll(
  host: string,
  { family = 0, hints = 0 }: LookupOptions,
  staleMsMax: number,
): Promise<LookupAddress[]> {
  const key = `${host} ${family} ${hints}`
  return forward.get(key, staleMsMax, () => lookup(host, { family, hints, all: true }))
}
