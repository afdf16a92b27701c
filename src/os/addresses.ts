import { networkInterfaces } from 'node:os'

/** The IP addresses of all links of this host, loopback included. */
export function hostAddresses(): readonly string[] {
  const all = Object.values(networkInterfaces()).flatMap((found = []) => found)
  return all.map(({ address }) => address)
}
