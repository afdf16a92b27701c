import { hostOfUrl, sleep } from '../../../base/index.ts'
import {
  checkOwnMember,
  isSamePlace,
  parsePeerUrl,
  type InitialMember,
} from '../../state/membership/index.ts'
import type { MemberDeps, MemberOptions } from '../options.ts'

/** How long a name may take to appear in DNS, as in etcd. A pod's name appears after its start. */
const RESOLVE_MS = 30_000
const RETRY_MS = 1000

/** What a comparison of URLs by their addresses needs. */
export type PeerUrlResolveDeps = Pick<MemberDeps, 'clock' | 'log' | 'lookup'>

/**
 * {@link checkOwnMember}, which also accepts advertised URLs that resolve as the listed ones do.
 */
export async function resolveOwnMember(
  deps: PeerUrlResolveDeps,
  initial: readonly InitialMember[],
  options: Pick<MemberOptions, 'name' | 'initialAdvertisePeerUrls'>,
): Promise<InitialMember> {
  const { name, initialAdvertisePeerUrls: advertised } = options
  const named = initial.filter((member) => member.name === name)
  const urls = await listedUrls(deps, named, advertised.map(parsePeerUrl))
  return checkOwnMember(initial, name, urls)
}

/**
 * Returns `urls` in the spelling of the member that they lead to, or unchanged if they lead to
 * none. DNS is asked only if no member has the same spelling.
 */
export async function listedUrls(
  deps: PeerUrlResolveDeps,
  members: readonly InitialMember[],
  urls: readonly string[],
): Promise<readonly string[]> {
  const { clock, log, lookup } = deps
  const lists = members.map(({ peerURLs }) => peerURLs)
  if (lookup === undefined || lists.some((list) => isSamePlace(list, urls))) return urls
  const candidates = lists.filter((list) => isSamePlace(list.map(hostless), urls.map(hostless)))
  if (candidates.length === 0) return urls
  const deadline = clock.now() + RESOLVE_MS
  for (;;) {
    const addresses = await resolveAll(lookup, [...urls, ...candidates.flat()])
    const found = candidates.find(
      (list) => covers(list, urls, addresses) && covers(urls, list, addresses),
    )
    const unresolved = [...addresses.keys()].filter((url) => addresses.get(url)?.length === 0)
    if (found !== undefined) return found
    if (unresolved.length === 0 || clock.now() >= deadline) return urls
    log.warn('cannot resolve peer URLs yet', { urls: unresolved })
    await sleep(clock, RETRY_MS)
  }
}

/** The IP addresses of each URL's host; none if the lookup has failed. */
type AddressesByUrl = ReadonlyMap<string, readonly string[]>

async function resolveAll(
  lookup: NonNullable<PeerUrlResolveDeps['lookup']>,
  urls: readonly string[],
): Promise<AddressesByUrl> {
  const entries = urls
    .filter((url) => url.startsWith('http') && URL.canParse(url))
    .map(async (url) => [url, await lookup(hostOfUrl(url)).catch(() => [])] as const)
  return new Map(await Promise.all(entries))
}

/** Whether each of `urls` shares its scheme, its port and an address with one of `others`. */
function covers(
  others: readonly string[],
  urls: readonly string[],
  addresses: AddressesByUrl,
): boolean {
  const isAlike = (one: string, other: string): boolean =>
    hostless(one) === hostless(other) &&
    (addresses.get(one) ?? []).some((address) => addresses.get(other)?.includes(address))
  return urls.every((url) => others.some((other) => url === other || isAlike(url, other)))
}

/** The scheme and port of a TCP URL. The URL of a Unix socket stays whole. */
function hostless(url: string): string {
  return url.replace(/^(https?):\/\/.*:/, '$1:')
}
