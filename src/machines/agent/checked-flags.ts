// Apart from the agent, since a machine's first process needs this and none of the agent's code.
import { resolve } from 'node:path'
import { UsageError } from '../../base/index.ts'
import type { NodeSettings } from '../../kube/settings/node.ts'

/** The flags with absolute directories. Throws if they contradict each other. */
export function checkedFlags<Flags extends NodeSettings>(given: Flags): Flags {
  if (given.imageGcLowThreshold > given.imageGcHighThreshold) {
    throw new UsageError('--image-gc-low-threshold is above --image-gc-high-threshold')
  }
  for (const signal of given.evictionSoft?.keys() ?? []) {
    if (given.evictionSoftGracePeriod?.has(signal) === true) continue
    throw new UsageError(`--eviction-soft needs an --eviction-soft-grace-period for ${signal}`)
  }
  const volumePool = given.volumePool && resolve(given.volumePool)
  return {
    ...given,
    volumePool,
    rootDir: resolve(given.rootDir),
    podLogsDir: resolve(given.podLogsDir),
  }
}
