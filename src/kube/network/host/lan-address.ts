// Addresses that move between machines. The holder adds one to its link, and says so by ARP.
import { networkInterfaces } from 'node:os'
import { findProgram, runProgram } from '../../../os/index.ts'
import { listLinks } from '../iproute.ts'
import { parseSubnet } from '../subnets.ts'

/** The metric by which Keelson knows its own addresses again. A /32 has no route to use it on. */
const MARK = 6443

/** The link of a machine's own address, if `address` is another one of the same subnet. */
export function linkFor(address: string, ownIp: string): string | undefined {
  const wanted = parseSubnet(`${address}/32`, 'IPv4')?.first
  const hasBoth = ({ address: own, cidr }: { address: string; cidr: string | null }): boolean => {
    const subnet = own === ownIp ? parseSubnet(cidr ?? '', 'IPv4') : undefined
    return !!subnet && wanted !== undefined && subnet.first < wanted && wanted < subnet.last
  }
  if (address === ownIp) return undefined
  return Object.entries(networkInterfaces()).find(([, all]) => all?.some(hasBoth))?.[0]
}

/** Adds or renews an address. With a lifetime, the kernel drops it if its holder dies. */
export async function holdAddress(address: string, link: string, seconds?: number): Promise<void> {
  const life = seconds === undefined ? [] : ['valid_lft', seconds, 'preferred_lft', seconds]
  await ip('replace', `${address}/32`, 'dev', link, 'metric', MARK, ...life)
}

/** Tells the neighbours, which would otherwise send to the former holder for up to a minute. */
export async function announceAddress(address: string, link: string): Promise<void> {
  await runProgram(['arping', '-U', '-c', '2', '-I', link, address])
}

/** Throws if this host could neither probe nor announce an address. */
export function assertArping(address: string): void {
  if (findProgram('arping') !== undefined) return
  throw new Error(`${address} needs the program arping; install iputils-arping or iputils`)
}

/** Whether another host of the link answers for an address. Takes a second if none does. */
export async function isAnswered(address: string, link: string): Promise<boolean> {
  assertArping(address)
  const probe = runProgram(['arping', '-D', '-c', '1', '-I', link, address])
  return probe.then(
    () => false,
    () => true,
  )
}

/** An address that this host holds. One without a lifetime is a load balancer's. */
export interface HeldAddress {
  readonly address: string
  readonly link: string
  readonly hasLifetime: boolean
}

/** What {@link holdAddress} has added, in this process or an earlier one. */
export async function heldAddresses(): Promise<readonly HeldAddress[]> {
  return (await listLinks()).flatMap(({ ifname: link, addr_info: addresses }) =>
    addresses.flatMap(({ local: address, prefixlen, metric, dynamic }) => {
      const isHeld = address !== undefined && prefixlen === 32 && metric === MARK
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
  await ip('flush', 'dev', link, 'to', `${address}/32`)
}

function ip(...args: readonly (string | number)[]): Promise<string> {
  return runProgram(['ip', '-4', 'address', ...args.map(String)])
}
