import { createReadStream } from 'node:fs'
import { text } from 'node:stream/consumers'
import { addressText, parseAddress } from '../../../base/net/addresses.ts'
import type { Pod } from '../../api/generated/core.ts'
import type { PodObservations, SocketAddressAndPort } from '../../api/observations.ts'
import type { CriRuntime } from '../cri/cri-runtime.ts'
import { bareId } from '../cri/labels.ts'
import { CgroupStatsReader, childCgroup } from '../stats/cgroup-stats-reader.ts'
import type { RecentValuesByPod } from './recent-values-by-pod.ts'

/** The kernel lists listeners first, so a pod with many connections loses only some of those. */
const TABLE_BYTES_MAX = 1 << 18
const SOCKETS_MAX = 256
const STATES = { synSent: '02', listen: '0A' }
/** A start alone uses up the quota of a few periods. */
const PERIODS_MIN = 30
/** The runtime notes a start a moment after the program has begun. */
const START_LAG_MS = 1000

/** Where the observations come from. */
export interface PodObservationSources {
  readonly runtime: Pick<CriRuntime, 'podState' | 'cgroupOf'>
  readonly clusterDomain: string
  /** Whether each name was found, by the client's address. */
  readonly lookups: RecentValuesByPod<boolean>
  /** By the pod's uid. */
  readonly refusals: RecentValuesByPod<true>
}

/** Reads a few files of the pod's cgroups and network namespace. */
export async function observe(
  pod: Pod,
  witnesses: PodObservationSources,
): Promise<PodObservations> {
  const { runtime, lookups, refusals, clusterDomain } = witnesses
  const { uid, namespace } = pod.metadata
  const state = await runtime.podState(uid)
  const sandbox = state.sandboxes.findLast(({ isReady }) => isReady)
  const runs = state.runs.filter(({ sandboxId }) => sandboxId === sandbox?.id)
  const cgroups = new CgroupStatsReader()
  const path = runtime.cgroupOf(pod)
  // A runtime such as gVisor has a network stack of its own.
  const isVisible = !pod.spec.hostNetwork && !pod.spec.runtimeClassName
  const pid = isVisible && path && sandbox && cgroups.firstPid(childCgroup(path, sandbox.id))
  // The address may have been another pod's before.
  const since = Math.min(...runs.map(({ startedAt }) => startedAt || Infinity)) - START_LAG_MS
  const queries = (sandbox?.ips ?? []).flatMap((ip) => lookups.of(ip, since))
  return {
    ...socketsIn(pid ? await socketTable(pid) : ''),
    lookups: withoutSearch(queries, `.${namespace}.svc.${clusterDomain}`),
    refusals: refusals.of(uid).map(([message]) => message),
    containers: runs.flatMap(({ id, name, state }) => {
      if (state !== 'running' || path === undefined) return []
      const { periods, throttledPeriods, oomKills } = cgroups.details(childCgroup(path, bareId(id)))
      return { name, throttled: throttledPeriods / Math.max(periods, PERIODS_MIN), oomKills }
    }),
  }
}

/** A resolver tries the pod's own namespace first, and goes on until a domain has the name. */
function withoutSearch(
  queries: readonly (readonly [name: string, isFound: boolean])[],
  ownDomain: string,
): PodObservations['lookups'] {
  const found = queries.flatMap(([name, isFound]) => (isFound ? `${name}.` : []))
  return queries
    .filter(([name]) => name.endsWith(ownDomain))
    .map(([name]) => name.slice(0, -ownDomain.length))
    .map((name) => ({ name, isFound: found.some((one) => one.startsWith(`${name}.`)) }))
}

async function socketTable(pid: number): Promise<string> {
  const read = (file: string): Promise<string> =>
    text(createReadStream(`/proc/${pid}/net/${file}`, { end: TABLE_BYTES_MAX })).catch(() => '')
  return `${await read('tcp')}\n${await read('tcp6')}`.trim()
}

function socketsIn(table: string): Pick<PodObservations, 'listeners' | 'unanswered'> {
  const rows = [...table.matchAll(/^ *\d+: (\S+) (\S+) (\S+) \S+ \S+ (\S+) /gm)]
  const listening = rows.filter(([, , , state]) => state === STATES.listen)
  const repeated = rows.filter(([, , , state, retries]) => {
    return state === STATES.synSent && Number(`0x${retries}`) > 0
  })
  const ends = (texts: readonly (string | undefined)[]) => [...new Set(texts)].map(endOf)
  const listeners = ends(listening.map(([, local]) => local))
  return {
    listeners: table === '' || listeners.length > SOCKETS_MAX ? undefined : listeners,
    unanswered: ends(repeated.map(([, , remote]) => remote)).slice(0, SOCKETS_MAX),
  }
}

/** The address is in words of 32 bits, which are little-endian on amd64 and arm64. */
function endOf(field = ''): SocketAddressAndPort {
  const [hex = '', port] = field.replace(/^0{16}FFFF0000/, '').split(':')
  const bytes = Buffer.from(hex, 'hex').swap32()
  const full =
    bytes.length === 4 ? bytes.join('.') : bytes.toString('hex').replaceAll(/.{4}\B/g, '$&:')
  const parsed = parseAddress(full)
  return { address: parsed ? addressText(parsed) : full, port: Number(`0x${port}`) }
}
