import type { IpAddressFamily } from '../../../base/net/addresses.ts'

/** The LAN's own address, which is every machine's default gateway. */
export const GATEWAY_IP = '10.243.0.1'

/** The gateway in each family. A LAN always has IPv4, and IPv6 if its cluster does. */
export const GATEWAYS = { IPv4: GATEWAY_IP, IPv6: 'fd00:10:243::1' } as const

/** The LAN's network in each family. */
export const LAN_CIDRS = { IPv4: '10.243.0.0/24', IPv6: 'fd00:10:243::/64' } as const

/** The network between the LAN and slirp4netns. */
export const OUTSIDE_CIDR = '10.243.1.0/24'

/** slirp4netns forwards queries at this address to the host's name server. */
export const OUTSIDE_DNS_IP = '10.243.1.3'

/** The file name of the egress socket in the LAN's directory. */
export const EGRESS_SOCKET = 'egress.sock'

/** The name of the LAN's bridge. */
export const BRIDGE = 'lan'

/** The address of the machine with an index, which counts from 1. */
export function machineIp(index: number, family: IpAddressFamily = 'IPv4'): string {
  return `${family === 'IPv6' ? 'fd00:10:243::' : '10.243.0.'}${10 + index}`
}

/** A fixed MAC address keeps the neighbours' ARP caches valid when a machine restarts. */
export function macOf(ip: string): string {
  const bytes = ip.split('.').map((byte) => Number(byte).toString(16).padStart(2, '0'))
  return ['02', '00', ...bytes].join(':')
}
