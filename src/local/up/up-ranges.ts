// The address ranges of a cluster of `keelson up`. Nodes and Services keep their addresses, so the
// ranges are chosen once, by the first run.
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { UsageError } from '../../base/index.ts'
import { makeFolder, replaceFile, textOrEmpty } from '../../os/index.ts'
import {
  chooseRanges,
  givenRanges,
  networksIn,
  RANGE_FLAGS,
  withRangesLike,
  type ClusterCidrRanges,
} from '../../machines/layout/ranges.ts'
import { likenessOf } from '../../kube/control-plane/like-k3s/index.ts'
import type { UpSettings } from './settings.ts'
import { BRIDGE, LAN_CIDRS, OUTSIDE_CIDR } from './lan/addresses.ts'
import { RANGES_FILE } from '../../machines/layout/node-names.ts'

const DEFAULTS = {
  IPv4: { pods: '10.244.0.0/16', services: '10.0.0.0/24' },
  IPv6: { pods: 'fd00:10:244::/56', services: 'fd00:10:96::/112' },
}
const KINDS = ['pods', 'services'] as const

/** The ranges for this run. Throws if the flags clash, or would change those of the cluster. */
export function upRanges(settings: UpSettings): ClusterCidrRanges {
  const { dataDir, given, clusterCidr } = settings
  // The flag's value is the range in its one spelling.
  const asked = { ...givenRanges(given), ...(RANGE_FLAGS.pods in given && { pods: clusterCidr }) }
  const kept = keptRanges(dataDir)
  if (kept !== undefined) {
    const changed = KINDS.find((kind) => (asked[kind] ?? kept[kind]) !== kept[kind])
    if (changed === undefined) return kept
    const advice = 'leave the flag out, or run keelson cluster wipe first'
    throw new UsageError(
      `--${RANGE_FLAGS[changed]} cannot be changed from ${kept[changed]} in an existing ` +
        `cluster; ${advice}`,
    )
  }
  const lan = [...Object.values(LAN_CIDRS), OUTSIDE_CIDR].map((dst) => ({ dst, dev: BRIDGE }))
  const taken = networksIn(lan, '')
  return chooseRanges(withRangesLike(likenessOf(settings.like), asked, taken), taken, DEFAULTS)
}

/** Stores the ranges for later runs. */
export async function keepRanges(dir: string, ranges: ClusterCidrRanges): Promise<void> {
  const file = join(dir, RANGES_FILE)
  if (KINDS.every((kind) => ranges[kind] === DEFAULTS.IPv4[kind])) {
    // A first run that failed early may have left others.
    if (existsSync(file)) await rm(file)
    return
  }
  await makeFolder(dir)
  await replaceFile(file, Buffer.from(`${JSON.stringify(ranges)}\n`))
}

/** A run that has served the API has left a kubeconfig. */
function keptRanges(dir: string): ClusterCidrRanges | undefined {
  if (!existsSync(join(dir, 'kubeconfig'))) return undefined
  const text = textOrEmpty(join(dir, RANGES_FILE))
  return text === '' ? DEFAULTS.IPv4 : (JSON.parse(text) as ClusterCidrRanges)
}
