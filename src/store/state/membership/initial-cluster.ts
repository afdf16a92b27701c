import { assert } from '../../../base/index.ts'
import type { Member } from '../../../proto/generated/messages.ts'
import { InitialClusterError } from './errors.ts'
import { clusterIdOf, memberIdOf, type Sha1 } from './ids.ts'
import { parsePeerUrl } from './peer-url.ts'

/** One member of `--initial-cluster`. */
export interface InitialMember {
  /** Empty for a member that was added but has not started yet. */
  readonly name: string
  /** At least one, sorted. */
  readonly peerURLs: readonly string[]
}

/** A new cluster. Members with the same configuration compute the same one. */
export interface InitialClusterMembership {
  readonly id: bigint
  /** Sorted by id, all voters. */
  readonly members: readonly Member[]
}

/**
 * Reads `--initial-cluster`: `name=url,name2=url`; a name given several times has several URLs.
 * Throws `empty`, `urlEmpty`, `badUrl`, `duplicateUrl` for a URL given twice, and `badName` if the
 * list cannot hold `ownName`.
 */
export function parseInitialCluster(text: string, ownName = ''): readonly InitialMember[] {
  const separator = /[,=]/.exec(ownName)?.[0]
  if (separator !== undefined) {
    throw new InitialClusterError(
      'badName',
      `the member's name "${ownName}" contains "${separator}", which is a separator in ` +
        '--initial-cluster: choose a --name without commas and equals signs',
    )
  }
  const urlsByName = new Map<string, string[]>()
  const owners = new Map<string, string>()
  for (const part of text.split(',')) {
    if (part.trim() === '') continue
    const { name, url } = parsePair(part)
    const owner = owners.get(url)
    if (owner !== undefined) {
      const who = owner === name ? name : `${owner} and ${name}`
      throw new InitialClusterError('duplicateUrl', `${url} is given twice, for ${who}`)
    }
    owners.set(url, name)
    urlsByName.set(name, [...(urlsByName.get(name) ?? []), url])
  }
  if (urlsByName.size === 0) {
    throw new InitialClusterError('empty', 'the initial cluster names no member')
  }
  return [...urlsByName].map(([name, urls]) => ({ name, peerURLs: urls.toSorted() }))
}

function parsePair(part: string): { name: string; url: string } {
  const at = part.indexOf('=')
  const name = (at < 0 ? part : part.slice(0, at)).trim()
  const url = at < 0 ? '' : part.slice(at + 1).trim()
  if (url === '') {
    const isBareName = !/[=:]/.test(part)
    const comma = isBareName ? '; a comma separates members, so a name cannot contain one' : ''
    const text = `"${part}" lacks a URL: name=http://host:port${comma}`
    throw new InitialClusterError('urlEmpty', text)
  }
  return { name, url: parsePeerUrl(url) }
}

/**
 * Returns this member's entry. Throws `nameMissing`, or `urlMismatch` if the entry differs from the
 * advertised peer URLs, since peers could then not reach or recognize it.
 */
export function checkOwnMember(
  initial: readonly InitialMember[],
  name: string,
  advertised: readonly string[],
): InitialMember {
  const own = initial.find((member) => member.name === name)
  if (own === undefined) {
    const names = initial.map((member) => member.name).join(', ')
    throw new InitialClusterError(
      'nameMissing',
      `this member is called ${name}, but the initial cluster has only ${names}`,
    )
  }
  if (isSamePlace(own.peerURLs, advertised.map(parsePeerUrl))) return own
  throw new InitialClusterError(
    'urlMismatch',
    `the initial cluster has ${name} at ${own.peerURLs.join(',')}, ` +
      `but it advertises ${advertised.join(',')} to its peers`,
  )
}

/**
 * Finds the record of an added member at its first start. Throws `notAdded`, or `startedBefore`
 * like {@link refuseReturn}.
 */
export function findAddedMember(members: readonly Member[], own: InitialMember): Member {
  refuseReturn(members, own)
  const found = findMember(members, own)
  if (found !== undefined) return found
  const urls = own.peerURLs.join(',')
  throw new InitialClusterError(
    'notAdded',
    `the cluster has no member at ${urls}: add it first, ` +
      `with keelson member add ${own.name} --peer-urls=${urls}`,
  )
}

/**
 * Throws `startedBefore` if a member without data has run in the cluster. It has lost its votes and
 * log, so the cluster could lose acknowledged writes.
 */
export function refuseReturn(members: readonly Member[], own: InitialMember): void {
  const found = findMember(members, own)
  if (found !== undefined && hasRun(found)) throw startedBefore(found)
}

/** Throws unless the cluster has `own` under its id, as a member that has never run. */
export function checkListed(members: readonly Member[], own: Member): void {
  if (findAddedMember(members, own).ID === own.ID) return
  const text = `the cluster has added the member at ${own.peerURLs.join(',')} under a new id`
  throw new InitialClusterError('addedAgain', `${text}: start it again, and it joins`)
}

/** The error for a member that has lost its data. */
export function startedBefore({ ID, peerURLs }: Member): InitialClusterError {
  const id = ID.toString(16)
  return new InitialClusterError(
    'startedBefore',
    `member ${id} at ${peerURLs.join(',')} has run before, but its data is not here: restore ` +
      `its directory, or start it again after keelson member rejoin ${id}; if the other ` +
      'members have no quorum for that, stop them and use keelson recover',
  )
}

/** The member with the same peer URLs as `own`. */
export function findMember(members: readonly Member[], own: InitialMember): Member | undefined {
  return members.find(({ peerURLs }) => isSamePlace(peerURLs, own.peerURLs))
}

/** Whether a member has ever published client URLs, which is also etcd's test. */
export function hasRun({ clientURLs }: Member): boolean {
  return clientURLs.length > 0
}

/** `localhost` equals 127.0.0.1, and all spellings of an IPv6 address are equal. No DNS is used. */
export function isSamePlace(one: readonly string[], other: readonly string[]): boolean {
  const comparable = (urls: readonly string[]): string =>
    urls
      .map((url) => url.replace(/(?<=\[)[\da-f:]+(?=\])/i, expandIpv6))
      .map((url) => url.replace('://localhost:', '://127.0.0.1:'))
      .toSorted()
      .join(',')
  return comparable(one) === comparable(other)
}

/** Writes all eight groups of an IPv6 address, each with four lower-case digits. */
function expandIpv6(address: string): string {
  const [head = [], tail = []] = address.split('::').map((part) => part.split(':').filter(Boolean))
  const zeros = Array.from({ length: 8 - head.length - tail.length }, () => '0')
  return [...head, ...zeros, ...tail].map((group) => group.toLowerCase().padStart(4, '0')).join(':')
}

/**
 * Whether the running cluster descends from the one that these members bootstrap. If not, the new
 * cluster may replace it member by member, as in etcd.
 */
export function isSameCluster(
  founded: InitialClusterMembership,
  clusterId: bigint,
  running: readonly Member[],
): boolean {
  const founders = new Set(founded.members.map(({ ID }) => ID))
  return clusterId === founded.id || running.some(({ ID }) => founders.has(ID))
}

/**
 * Computes the ids and first records of a new cluster as etcd does. `token` separates clusters with
 * equal configurations. Throws `nameEmpty`.
 */
export function newCluster(
  initial: readonly InitialMember[],
  token: string,
  sha1: Sha1,
): InitialClusterMembership {
  const members = initial.map(({ name, peerURLs }) => {
    if (name === '') {
      const text = `"=${peerURLs.join(',')}" lacks the name before its URL`
      throw new InitialClusterError('nameEmpty', text)
    }
    const ID = memberIdOf(peerURLs, token, sha1)
    return { ID, name, peerURLs, clientURLs: [], isLearner: false }
  })
  const ids = members.map((member) => member.ID)
  assert(new Set(ids).size === ids.length, 'members with different URLs have different ids')
  assert(!ids.includes(0n), 'the hash of a member is not zero')
  return { id: clusterIdOf(ids, sha1), members: members.toSorted((a, b) => (a.ID < b.ID ? -1 : 1)) }
}
