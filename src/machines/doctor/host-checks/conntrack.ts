// The size of the kernel's table of connections, through which all traffic of Services passes. On
// a machine with little memory it holds a few thousand, and then the kernel drops new connections.
import { statSync } from 'node:fs'
import { cpus } from 'node:os'
import { verdictsOf } from '../../../kube/health/finding.ts'
import { textOrEmpty } from '../../../os/index.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'

/** The folder of the table's settings. */
export const NETFILTER_DIR = '/proc/sys/net/netfilter'

/** kube-proxy's defaults. */
const ENTRIES = { perCore: 32_768, min: 131_072, max: 1_048_576, perBucket: 4 }

/** The table's limit. */
export interface ConntrackFacts {
  /** 0 if there is none, or if the kernel has not loaded its module yet. */
  readonly limit: number
  /** False in a container, which shares the table of its host. */
  readonly isSettable: boolean
  readonly cores: number
}

/** The least value of each setting in {@link NETFILTER_DIR}. */
export function conntrackMinimums(
  cores: number = cpus().length,
): Readonly<Record<'nf_conntrack_max' | 'nf_conntrack_buckets', number>> {
  const limit = Math.min(Math.max(cores * ENTRIES.perCore, ENTRIES.min), ENTRIES.max)
  return { nf_conntrack_max: limit, nf_conntrack_buckets: limit / ENTRIES.perBucket }
}

/** Reads the table's limit. */
export function gatherConntrack(): ConntrackFacts {
  const file = `${NETFILTER_DIR}/nf_conntrack_max`
  const mode = statSync(file, { throwIfNoEntry: false })?.mode ?? 0
  return {
    limit: Number(textOrEmpty(file)),
    isSettable: (mode & 0o200) !== 0,
    cores: cpus().length,
  }
}

/** Warns of a small table only if the agent cannot enlarge it. */
export function judgeConntrack({ limit, isSettable, cores }: ConntrackFacts): HealthFinding[] {
  if (limit === 0 || limit >= ENTRIES.min || isSettable) return []
  const wanted = conntrackMinimums(cores).nf_conntrack_max
  return [
    verdictsOf('kernel').warning(
      'ConntrackTableSmall',
      `The kernel tracks at most ${limit} connections and drops further ones, ` +
        'and Keelson cannot raise that limit from inside a container.',
      `run sudo sysctl -w net.netfilter.nf_conntrack_max=${wanted} # on the container's host`,
    ),
  ]
}
