import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { LocalCluster } from '../../store/process/local-cluster/index.ts'

/** The folder of the target files, in the cluster's directory. */
export const TARGETS_DIR = 'targets'

/**
 * Lists the members and their API servers for Prometheus' `file_sd_configs`, because their ports
 * are chosen at start. `apiServers` has each member's `host:port`, or is empty.
 */
export async function writeScrapeTargets(
  { dir, members }: LocalCluster,
  apiServers: readonly string[],
): Promise<void> {
  const write = (file: string, addresses: readonly string[]): Promise<void> => {
    const groups = addresses.map((address, at) => {
      return { targets: [address], labels: { cluster: 'local', instance: members[at]?.spec.name } }
    })
    return writeFile(join(dir, TARGETS_DIR, file), `${JSON.stringify(groups)}\n`)
  }
  const stores = members.map(({ spec }) => new URL(spec.metrics).host)
  await mkdir(join(dir, TARGETS_DIR), { recursive: true })
  await Promise.all([write('store.json', stores), write('api.json', apiServers)])
}
