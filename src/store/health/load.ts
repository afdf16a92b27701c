// The checks that say why the store is slow. Pure.
//
// A cause is a warning only if it is large and has lasted, because scripts act on warnings and a
// healthy store has bursts. A smaller or shorter one is a hint.
import {
  bytesText,
  bytesToLatin1,
  counted,
  equalBytes,
  printable,
  shellBytes,
  textToBytes,
} from '../../base/index.ts'
import { isObjectKey, includesObjectKeys } from '../../client/index.ts'
import type {
  ClientLoad,
  LaggingWatch,
  LoadResponse,
  LoadSeries,
  MemberLoad,
  PrefixLoad,
} from '../../proto/index.ts'
import { type HealthFinding, notChecked } from '../../base/health/finding.ts'
import { verdictsOf } from './codes.ts'

/** The period that the thresholds are meant for. */
export const JUDGED_LOAD_SECONDS = 60

/** A client's load is heavy from any of these amounts a second. */
const HEAVY = { requests: 1000, bytes: 10_000_000, busyMicros: 500_000, events: 20_000 } as const
const HEAVY_MEASURES = ['requests', 'bytes', 'busyMicros', 'events'] as const
const LASTING_MS = 15_000

const GAINED_KEYS = { hint: 2000, warning: 20_000 }
const QUOTA_SOON_MS = 30 * 60_000

/** A median counts once the syncs add up to `totalMs`, so that a few slow ones do not. */
const SYNC = { hint: { medianMs: 20, totalMs: 2000 }, warning: { medianMs: 100, totalMs: 10_000 } }
const SYNC_STALLED_MS = 5000
const SYNCS_MIN = 5

const PEER_BEHIND_MS = 10_000
const PEER_ROUND_TRIP_MS = 100

/** A watcher that starts in the past is behind without any fault, until it has caught up. */
const STALLED_REVISIONS = { hint: 100, warning: 5000 }
const UNSYNCED_REVISIONS = { hint: 5000, warning: 100_000 }

const WATCHERS_FLAG = '--watchers'

/** The most findings of a code that can have many. */
const FINDINGS_MAX = 3

const { hint, warning } = verdictsOf('load')

/** Writes a `keelson` command for the judged store. The arguments are quoted already. */
type CommandWriter = (args: string) => string

/** Only what is wrong. `storeFlags` are the quoted flags with which a command reaches the store. */
export function judgeLoad(load: LoadResponse, storeFlags: readonly string[] = []): HealthFinding[] {
  const command: CommandWriter = (args) => ['keelson', args, ...storeFlags].join(' ')
  return [
    ...load.clients.flatMap((client) => judgeClient(client, load, command) ?? []),
    ...load.prefixes
      .flatMap((prefix) => judgeGrowth(prefix, load, command) ?? [])
      .slice(0, FINDINGS_MAX),
    ...load.members.flatMap((member) => {
      const subject = { kind: 'Member', name: member.name }
      const findings = [judgeReport(member, load), judgeDisk(member), judgePeer(member, load)]
      return findings.flatMap((finding) => (finding ? { ...finding, subject } : []))
    }),
    ...load.laggingWatches
      .toSorted((a, b) => b.behindRevisions - a.behindRevisions)
      .flatMap((watch) => judgeWatch(watch) ?? [])
      .slice(0, FINDINGS_MAX),
    ...judgeLimits(load, command),
  ]
}

function judgeClient(
  client: ClientLoad,
  load: LoadResponse,
  command: CommandWriter,
): HealthFinding | undefined {
  const steps = heavySteps(client.series, load.stepMs)
  if (steps.length === 0) return undefined
  const sumOf = ({ series }: ClientLoad, measure: keyof LoadSeries): number =>
    steps.reduce((sum, step) => sum + (series?.[measure].at(step) ?? 0), 0)
  const heavyMs = steps.length * load.stepMs
  // The clients that are not listed have no series.
  const unlistedCost = (load.otherClients?.cost ?? 0) * Math.min(heavyMs / load.coveredMs, 1)
  const allCost = load.clients.reduce((sum, each) => sum + sumOf(each, 'cost'), unlistedCost)
  const share = sumOf(client, 'cost') / allCost
  if (share <= 0.5) return undefined

  const rateOf = (measure: keyof LoadSeries): number =>
    Math.round((sumOf(client, measure) * 1000) / heavyMs)
  const rates = [
    ...(rateOf('requests') > 0 ? [counted(rateOf('requests'), 'request')] : []),
    ...(rateOf('events') > 0 ? [counted(rateOf('events'), 'event')] : []),
    bytesText(rateOf('bytes')),
    `${Math.round(rateOf('busyMicros') / 1000)} ms of the members' time`,
  ]
  const message =
    `${clientName(client.user, client.address)} has caused ${Math.round(share * 100)} % of the ` +
    `store's load for ${timeText(heavyMs)}. Each second it takes ${rates.join(', ')}.` +
    largestConnectionText(client)
  const bound = boundFor(client, rateOf)
  const prefixes = client.connections.map(({ prefix }) => prefix)
  // A user is the API server if any of its connections has Kubernetes' keys.
  const ofObjects = client.user === '' ? undefined : prefixes.find(isObjectKey)
  const prefix = ofObjects ?? prefixes[0] ?? new Uint8Array()
  const remedy = limitAdvice(client.user, prefix, bound, command)
  return (heavyMs >= LASTING_MS ? warning : hint)('ClientDominates', message, remedy)
}

/**
 * The latest run of heavy steps, as positions from the end. It is empty if the load has ended. The
 * step under way would lower the rates, so it counts only if the load has just begun.
 */
function heavySteps(series: LoadSeries | undefined, stepMs: number): number[] {
  const isHeavy = (step: number): boolean =>
    HEAVY_MEASURES.some((name) => (series?.[name].at(step) ?? 0) > (HEAVY[name] * stepMs) / 1000)
  const steps: number[] = []
  for (let step = -2; isHeavy(step); step--) steps.push(step)
  return steps.length === 0 && isHeavy(-1) ? [-1] : steps
}

function largestConnectionText({ connections: [largest] }: ClientLoad): string {
  if (largest === undefined) return ''
  const { peer, member, agent, prefix } = largest
  const program = agent === '' ? '' : ` (${nameText(agent)})`
  const keys = prefix.length === 0 ? '' : `, and uses the prefix ${shellBytes(prefix)}`
  return ` Its largest connection is from ${printable(peer)}${program} to ${printable(member)}${keys}.`
}

/** The flag of `limit set` that cuts what the client has most of to a tenth. */
function boundFor({ counts }: ClientLoad, rateOf: (measure: keyof LoadSeries) => number): string {
  const weightOf = (measure: keyof typeof HEAVY): number => rateOf(measure) / HEAVY[measure]
  // No limit refuses events, and they count as sent bytes too.
  if (weightOf('events') > weightOf('requests') && rateOf('events') > 10 * rateOf('requests')) {
    return `${WATCHERS_FLAG} ${tenthOf(counts?.watchers ?? 0)}`
  }
  return weightOf('bytes') > weightOf('requests')
    ? `--bytes ${sizeArgument(tenthOf(rateOf('bytes')))}`
    : `--requests ${tenthOf(rateOf('requests'))}`
}

function limitAdvice(
  user: string,
  prefix: Uint8Array,
  bound: string,
  command: CommandWriter,
): string {
  // A limit would refuse the API server, and with it every client of Kubernetes.
  if (isObjectKey(prefix)) {
    return "find the Kubernetes client that uses these objects, for example in the API's audit log"
  }
  const byUser = { flag: '--for-user', name: textToBytes(user) }
  const byPrefix = { flag: '--prefix', name: prefix }
  // The built-in API server is the user root.
  const harmless = [
    ...(user === 'root' ? [] : [byUser]),
    ...(includesObjectKeys(prefix) ? [] : [byPrefix]),
  ]
  // An argument cannot hold a zero byte: the shell would cut the name there.
  const subject = harmless.find(({ name }) => name.length > 0 && !name.includes(0))
  if (subject === undefined) return `run ${command('top --clients --prefixes')}`
  const limit = command(`limit set ${subject.flag} ${shellBytes(subject.name)} ${bound}`)
  // A limit refuses only new watchers.
  const steps = bound.startsWith(WATCHERS_FLAG) ? ', or restart it after you run' : ' or run'
  return `if this load is not intended, stop its client${steps} ${limit}`
}

function judgeGrowth(
  grown: PrefixLoad,
  load: LoadResponse,
  command: CommandWriter,
): HealthFinding | undefined {
  const { prefix, counts, series, keys, gainedKeys, gainedMs } = grown
  const isInUse = series?.requests.slice(-2).some((requests) => requests > 0)
  if (!isInUse || gainedMs === 0) return undefined
  const writtenPerSecond = Math.round(((counts?.writtenBytes ?? 0) * 1000) / load.coveredMs)
  const freeBytes = Math.min(
    ...load.members
      .filter(({ quotaBytes }) => quotaBytes > 0)
      .map(({ quotaBytes, dbSizeInUse }) => quotaBytes - dbSizeInUse),
  )
  const fullInMs = (freeBytes / writtenPerSecond) * 1000
  // A store that is full already has an alarm.
  const fillsQuota = fullInMs > 0 && fullInMs <= QUOTA_SOON_MS
  const gainsKeys = gainedKeys >= GAINED_KEYS.hint && !isGainOfLongerPrefix(grown, load)
  if (!fillsQuota && !gainsKeys) return undefined

  const name = prefix.length === 0 ? 'The store' : `The prefix ${shellBytes(prefix)}`
  const sentences = [`${name} takes ${bytesText(writtenPerSecond)} of writes a second.`]
  if (gainedKeys > 0) {
    const gain = `${counted(gainedKeys, 'key')} in ${timeText(gainedMs)}`
    sentences.push(`It has gained ${gain}, and now has ${keys}.`)
  }
  if (fillsQuota) {
    sentences.push(`Without a compaction, the store reaches its quota in ${timeText(fullInMs)}.`)
  }
  sentences.push(...largestWriterText(prefix, load))
  const bound = `--bytes ${sizeArgument(tenthOf(writtenPerSecond))}`
  const isLarge = fillsQuota || gainedKeys >= GAINED_KEYS.warning
  // One burst is not growth, however large it is.
  const activeMs = (series?.bytes.filter((bytes) => bytes > 0).length ?? 0) * load.stepMs
  const verdict = isLarge && activeMs > LASTING_MS ? warning : hint
  return verdict('PrefixGrows', sentences.join(' '), limitAdvice('', prefix, bound, command))
}

function largestWriterText(prefix: Uint8Array, { clients }: LoadResponse): string[] {
  const writers = clients.flatMap(({ user, connections }) =>
    connections
      .filter((connection) => equalBytes(connection.prefix, prefix))
      .map(({ peer, counts }) => ({ user, peer, bytes: counts?.writtenBytes ?? 0 })),
  )
  const [most] = writers.filter(({ bytes }) => bytes > 0).sort((a, b) => b.bytes - a.bytes)
  return most && prefix.length > 0
    ? [`${clientName(most.user, most.peer)} writes to this prefix.`]
    : []
}

/** The keys of a prefix include those of the longer ones, which name the cause better. */
function isGainOfLongerPrefix({ prefix, gainedKeys }: PrefixLoad, load: LoadResponse): boolean {
  const start = bytesToLatin1(prefix)
  return load.prefixes.some(
    (other) =>
      other.prefix.length > prefix.length &&
      bytesToLatin1(other.prefix).startsWith(start) &&
      other.gainedKeys >= Math.max(gainedKeys / 2, GAINED_KEYS.hint),
  )
}

/** The member that gives no report may be the busiest. One that is down has no load. */
function judgeReport(member: MemberLoad, { members }: LoadResponse): HealthFinding | undefined {
  const { id, name, error } = member
  const isUp = members.some(({ peers }) => peers.some((peer) => peer.id === id && peer.isUp))
  if (error === '' || !isUp) return undefined
  const message = `The load of the member ${printable(name)} was not checked.`
  return notChecked('load', printable(error), message)
}

function judgeDisk({ name, disk }: MemberLoad): HealthFinding | undefined {
  if (disk === undefined) return undefined
  const { syncs, medianMicros, longestMicros, stalledMicros } = disk
  const start = `The disk of the member ${printable(name)}`
  const remedy =
    'look for other load on that disk with iostat -x 1, or move the data to a faster disk'
  if (stalledMicros / 1000 >= SYNC_STALLED_MS) {
    const message = `${start} has not finished a write for ${timeText(stalledMicros / 1000)}.`
    return warning('LogSyncSlow', message, remedy)
  }
  const reaches = ({ medianMs, totalMs }: typeof SYNC.hint): boolean =>
    medianMicros / 1000 >= medianMs && (syncs * medianMicros) / 1000 >= totalMs
  if (syncs < SYNCS_MIN || !reaches(SYNC.hint)) return undefined
  const message =
    `${start} is slow: its last ${syncs} syncs of the log took ${timeText(medianMicros / 1000)} ` +
    `at the median, and up to ${timeText(longestMicros / 1000)}.`
  return (reaches(SYNC.warning) ? warning : hint)('LogSyncSlow', message, remedy)
}

/** A member that is down is left to the check of the members. */
function judgePeer(member: MemberLoad, { members }: LoadResponse): HealthFinding | undefined {
  const leader = members.find(({ isLeader }) => isLeader)
  const seen = leader?.peers.find(({ id }) => id === member.id)
  if (leader === undefined || !seen?.isUp) return undefined
  const start = `The member ${printable(member.name)}`
  const leaderName = `the leader ${printable(leader.name)}`
  const roundTrip = timeText(seen.roundTripMicros / 1000)
  const remedy = "check that member's processor and disk, and its network path to the leader"
  if (seen.behindMs >= PEER_BEHIND_MS) {
    const message =
      `${start} is ${timeText(seen.behindMs)} behind ${leaderName}, and lacks ` +
      `${seen.behindEntries} of the log's entries. A round trip between them takes ${roundTrip}.`
    return warning('PeerSlow', message, remedy)
  }
  // Each figure is of one probe, so both sides must agree.
  const backMicros = member.peers.find(({ id }) => id === leader.id)?.roundTripMicros ?? 0
  if (Math.min(seen.roundTripMicros, backMicros) / 1000 < PEER_ROUND_TRIP_MS) return undefined
  return hint('PeerSlow', `${start} takes ${roundTrip} to answer ${leaderName}.`, remedy)
}

function judgeWatch(watch: LaggingWatch): HealthFinding | undefined {
  const { user, peer, member, watchers, prefix, behindRevisions, isStalled } = watch
  const thresholds = isStalled ? STALLED_REVISIONS : UNSYNCED_REVISIONS
  if (behindRevisions < thresholds.hint) return undefined
  const keys = prefix.length === 0 ? '' : ` on the prefix ${shellBytes(prefix)}`
  const cause = isStalled ? 'the client does not read its events' : 'the member is still sending'
  const message =
    `${clientName(user, peer)} has ${counted(watchers, 'lagging watcher')} at the member ` +
    `${printable(member)}. One${keys} is ${behindRevisions} revisions behind, because ${cause}.`
  const remedy = isStalled
    ? 'restart that client, or make it read faster; a compaction cancels a watcher that is behind'
    : 'make that client watch fewer keys, or start from a later revision'
  const verdict = behindRevisions >= thresholds.warning ? warning : hint
  return verdict('WatcherLags', message, remedy)
}

function judgeLimits(load: LoadResponse, command: CommandWriter): HealthFinding[] {
  const problem = load.members.find(({ limitsError }) => limitsError !== '')?.limitsError
  if (problem !== undefined) {
    const message = `The store enforces no limits, because their stored value is invalid: ${printable(problem)}.`
    const remedy = `to discard the value, run ${command('limit remove --all')}`
    return [warning('LimitsInvalid', message, remedy)]
  }
  const refused = load.total?.refused ?? 0
  if (refused === 0 || load.members.every(({ limitsRevision }) => limitsRevision === 0)) return []
  const refusedOf = ({ counts }: ClientLoad): number => counts?.refused ?? 0
  const [most] = load.clients
    .filter((client) => refusedOf(client) > 0)
    .sort((a, b) => refusedOf(b) - refusedOf(a))
  const message =
    `The store has refused ${counted(refused, 'request')} in the last ` +
    `${timeText(load.coveredMs)}, because of a limit or of overload.` +
    (most ? ` ${clientName(most.user, most.address)} sent ${refusedOf(most)} of them.` : '')
  // A limit that refuses does what its operator has asked for.
  return [hint('LimitRefuses', message, `to see the limits, run ${command('limit list')}`)]
}

function clientName(user: string, address: string): string {
  const place = address === '' ? '' : ` at ${printable(address)}`
  return user === '' ? `The client${place}` : `The user ${nameText(user)}${place}`
}

function nameText(name: string): string {
  return shellBytes(textToBytes(name))
}

/** Rounded to one digit, and at least 1, because a limit of 0 refuses everything. */
function tenthOf(amount: number): number {
  return Math.max(Math.round(Number((amount / 10).toPrecision(1))), 1)
}

function sizeArgument(bytes: number): string {
  return bytesText(bytes).replace(/(\.0)? /, '')
}

function timeText(ms: number): string {
  if (ms < 2000) return `${Math.round(ms)} ms`
  return ms < 120_000 ? `${Math.round(ms / 1000)} s` : `${Math.round(ms / 60_000)} minutes`
}
