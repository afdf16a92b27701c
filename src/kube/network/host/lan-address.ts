// Addresses that move between machines. The holder adds one to its link, and tells the neighbours.
import { readFile, writeFile } from 'node:fs/promises'
import { isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { setTimeout as wait } from 'node:timers/promises'
import { findProgram, runProgram } from '../../../os/index.ts'
import { ADDRESS_BITS, familyOf, numberOf } from '../../../base/net/addresses.ts'
import { tcpProbe } from '../failover/tcp-probe.ts'
import { listLinks, query } from '../iproute.ts'
import { parseSubnet } from '../subnets.ts'
import { answersArp, type ArpCheckMode } from './arp.ts'

/** The metric by which Keelson knows its own addresses again. They have no route to use it on. */
const MARK = 6443
/** The kernel advertises a new IPv6 address a moment after it was added. */
const ADVERTISED_MS = 200
/** The search for duplicates takes seconds, and the flag `nodad` would skip the advertisement. */
const ADVERTISING = { ndisc_notify: '1', accept_dad: '0' }

/** Whether a line of `ip monitor label` is about an address that {@link holdAddress} has added. */
export function isOfHeldAddress(event: string): boolean {
  return event.startsWith('[ADDR]') && event.includes(` metric ${MARK} `)
}

/** The link of a machine's own address, if `address` is another one of the same subnet. */
export function linkFor(address: string, ownIp: string): string | undefined {
  return address !== ownIp && neighboursOf(ownIp)(address) ? cardOf(ownIp)?.link : undefined
}

/** Returns a test for the addresses of hosts in the subnet of a machine's own address. */
export function neighboursOf(ownIp: string): (address: string) => boolean {
  const subnet = parseSubnet(cardOf(ownIp)?.cidr ?? '')
  return (address) => {
    const value = subnet && numberOf(address, subnet.family)
    return !!subnet && value !== undefined && subnet.first < value && value < subnet.last
  }
}

function cardOf(ownIp: string): { link: string; cidr: string | null } | undefined {
  return Object.entries(networkInterfaces()).flatMap(([link, all = []]) =>
    all.flatMap(({ address, cidr }) => (address === ownIp ? { link, cidr } : [])),
  )[0]
}

/** Adds or renews an address. With a lifetime, the kernel drops it if its holder dies. */
export async function holdAddress(address: string, link: string, seconds?: number): Promise<void> {
  const life = seconds ?? 'forever'
  // A deprecated IPv6 address is never chosen as the source of a connection.
  const use = isIPv6(address) ? [0, 'noprefixroute'] : [life]
  const options = ['metric', MARK, 'valid_lft', life, 'preferred_lft', ...use]
  await ip('replace', prefixOf(address), 'dev', link, ...options)
}

/**
 * Adds an address and tells the neighbours. For IPv6 no common program does that, but the kernel
 * does while the link has the settings {@link ADVERTISING}.
 */
export async function holdAndAnnounce(
  address: string,
  link: string,
  seconds: number,
  onError: (error: unknown) => void,
): Promise<void> {
  if (!isIPv6(address)) {
    await holdAddress(address, link, seconds)
    return void announceAddress(address, link).catch(onError)
  }
  const undo: (() => Promise<void>)[] = []
  try {
    for (const [name, value] of Object.entries(ADVERTISING)) {
      const file = `/proc/sys/net/ipv6/conf/${link}/${name}`
      const before = await readFile(file)
      await writeFile(file, value)
      undo.push(() => writeFile(file, before))
    }
    await holdAddress(address, link, seconds)
    await wait(ADVERTISED_MS)
  } finally {
    for (const step of undo) await step()
  }
}

/** Tells the neighbours by ARP, which would otherwise send to the former holder for a minute. */
export async function announceAddress(address: string, link: string): Promise<void> {
  await runProgram(['arping', '-U', '-c', '2', '-I', link, address])
}

/** Throws if this host could neither probe nor announce an address. */
export function assertArping(address: string): void {
  if (isIPv6(address) || findProgram('arping') !== undefined) return
  throw new Error(`${address} needs the program arping; install iputils-arping or iputils`)
}

/** Whether another host of the link answers for an address. Takes a second if none does. */
export async function isAnswered(
  address: string,
  link: string,
  check: ArpCheckMode = 'thorough',
): Promise<boolean> {
  if (isIPv6(address)) return hasNeighbour(address, link)
  assertArping(address)
  return answersArp(address, link, check)
}

/** A host's firewall may drop the TCP probe, but not the solicitation that goes before it. */
async function hasNeighbour(address: string, link: string): Promise<boolean> {
  await tcpProbe(address, '::')
  const found = await query('ip', 'neigh', 'show', address, 'dev', link, 'nud', 'reachable')
  return found.length > 0
}

/** An address that this host holds. One without a lifetime is a load balancer's. */
export interface HeldFloatingIp {
  readonly address: string
  readonly link: string
  readonly hasLifetime: boolean
}

/** What {@link holdAddress} has added, in this process or an earlier one. */
export async function heldAddresses(): Promise<readonly HeldFloatingIp[]> {
  return (await listLinks()).flatMap(({ ifname: link, addr_info: addresses }) =>
    addresses.flatMap(({ local: address, prefixlen, metric, dynamic }) => {
      const isHeld =
        address !== undefined && prefixlen === ADDRESS_BITS[familyOf(address)] && metric === MARK
      return isHeld ? { address, link, hasLifetime: dynamic === true } : []
    }),
  )
}

/** Whether a line of `ip monitor label` tells that a held address was removed. */
export function isReleaseEvent(event: string): boolean {
  return event.startsWith('[ADDR]Deleted ') && event.includes(`/32 metric ${MARK} `)
}

/** Does nothing if the address is gone already. */
export async function releaseAddress(address: string, link: string): Promise<void> {
  await ip('flush', 'dev', link, 'to', prefixOf(address))
}

function prefixOf(address: string): string {
  return `${address}/${ADDRESS_BITS[familyOf(address)]}`
}

function ip(...args: readonly (string | number)[]): Promise<string> {
  return runProgram(['ip', 'address', ...args.map(String)])
}
