// The host-local plugin reserves an address by a file that names the sandbox, and does not sync it.
// After a power cut the file can be empty, and no sandbox's end would ever release that address.
import { readdir, rm } from 'node:fs/promises'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { ifExists } from '../../../os/index.ts'
import { listLinks } from '../iproute.ts'
import { wiredSandboxes } from './cni-cache.ts'
import { BRIDGE, NETWORK } from './node-config.ts'

const ADDRESSES_DIR = `/var/lib/cni/networks/${NETWORK}`

/**
 * Releases all addresses of the agent's network if the machine has booted, which no pod outlives.
 * Call it before the agent makes the bridge or starts a pod.
 */
export async function releaseStaleAddresses(): Promise<void> {
  const addresses = ((await ifExists(readdir(ADDRESSES_DIR))) ?? []).filter((name) => isIP(name))
  if (addresses.length === 0) return
  const hasBridge = (await listLinks()).some(({ ifname }) => ifname === BRIDGE)
  // Another program may have deleted the bridge under running pods.
  if (hasBridge || (await wiredSandboxes()).length > 0) return
  for (const address of addresses) await rm(join(ADDRESSES_DIR, address), { force: true })
}
