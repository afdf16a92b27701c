// The settings of a node's network namespace that make it a router for its pods.
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { ifExists } from '../../../os/index.ts'
import type { IpAddressFamily } from '../../../base/net/addresses.ts'
import { BRIDGE } from './node-config.ts'

const NET = '/proc/sys/net'
const BRIDGE_FILTER = {
  IPv4: 'bridge/bridge-nf-call-iptables',
  IPv6: 'bridge/bridge-nf-call-ip6tables',
}
/** No router is behind these, and a pod must not pose as one. New links inherit from `default`. */
const NO_UPLINK = new RegExp(`^(all|default|lo|${BRIDGE}|keelson-.*|veth[\\da-f]{8})$`)

/** Turns on forwarding and, if the kernel has br_netfilter, the filtering of bridged packets. */
export async function turnOnForwarding(family: IpAddressFamily): Promise<void> {
  if (family === 'IPv6') await keepRouterAdvertisements()
  await turnOn(family === 'IPv6' ? 'ipv6/conf/all/forwarding' : 'ipv4/ip_forward')
  await turnOn(BRIDGE_FILTER[family]).catch(() => undefined)
}

/** Whether bridged packets pass netfilter. */
export async function filtersBridge(family: IpAddressFamily): Promise<boolean> {
  return (await read(BRIDGE_FILTER[family]).catch(() => '')) === '1'
}

/**
 * With forwarding on, a link whose `accept_ra` is 1 loses its default route at once, and its
 * address later. The value 2 keeps both, so each link that obeys routers now gets it first.
 */
async function keepRouterAdvertisements(): Promise<void> {
  const keep = async (conf: string): Promise<void> => {
    if ((await read(`${conf}/accept_ra`)) !== '1' || (await read(`${conf}/forwarding`)) !== '0')
      return
    await writeFile(`${NET}/${conf}/accept_ra`, '2')
  }
  const links = (await readdir(`${NET}/ipv6/conf`)).filter((name) => !NO_UPLINK.test(name))
  for (const link of links) await ifExists(keep(`ipv6/conf/${link}`))
}

/** A setting that is on already may be read-only. */
async function turnOn(setting: string): Promise<void> {
  if ((await read(setting)) !== '1') await writeFile(`${NET}/${setting}`, '1')
}

async function read(setting: string): Promise<string> {
  return (await readFile(`${NET}/${setting}`, 'utf8')).trim()
}
