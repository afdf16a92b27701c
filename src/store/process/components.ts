import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { adoptEtcdData, refuseHalfRestored } from '../snapshot/index.ts'
import { aborted, sleep, type MemberDataDisk, type Log, type LogFields } from '../../base/index.ts'
import {
  createLevelDisk,
  DataDirError,
  DEBUG_SOCKET,
  isInitialised,
  logDeviceOf,
  markMoved,
  placeLog,
  serveDebugSocket,
  startMember,
  switchable,
  type Member,
  type RunningMember,
} from '../member/index.ts'
import { makeFolder, realClock, realRandom, sha1 } from '../../os/index.ts'
import {
  ConnectionAcceptor,
  hostAddressesOf,
  type RpcClientShares,
  type RpcServiceTable,
} from '../../rpc/index.ts'
import { countCalls, createMetrics, startHttpServer } from '../server/http/index.ts'
import { createServices, WorkTimes } from '../server/index.ts'
import type { RunningBackupSchedule } from '../backup/jobs/member-backups.ts'
import { MOVE_CALL } from '../move/protocol.ts'
import { BACKUP_SETTINGS } from '../settings/backups.ts'
import { featuresOf } from '../settings/feature-gates.ts'
import type { MemberSettings } from '../settings/member-settings.ts'
import { changed, keyOf } from '../../base/settings/setting.ts'
import { close, task, type LiveValue, type Supervisor } from '../../os/supervisor/index.ts'
import { collectYoungAtOnce } from '../../os/supervisor/tune-engine.ts'
import { KEELSON_VERSION } from '../../os/program/version.ts'
import { authOptions } from '../settings/options/auth-options.ts'
import type { CheckedMemberSettings } from './check-settings.ts'
import { loadEngine } from '../settings/client-engine.ts'
import { openClientSite } from './client-http.ts'
import { crashPointWrappers } from './crash-points.ts'
import { warnOfOpenFolders } from './folder-permissions.ts'
import { certificateLives } from '../settings/options/certificate-lives.ts'
import { acceptorOptions } from '../settings/options/listener-options.ts'
import {
  callLimits,
  dataDirOf,
  memberOptions,
  serverOptions,
} from '../settings/options/member-options.ts'
import { isStoreAsOpenAsMetrics } from '../settings/options/open-store.ts'
import { lockAgainstStarts } from './start-lock.ts'
import { startMove } from './start-move.ts'
import { peerNetwork } from './peer-network.ts'
import { UP_MARK } from './enclosing-dirs.ts'

/** The time that open calls get to finish at shutdown. Long replies get more. */
const CLOSE_GRACE_MS = 250
/** Clients are accepted after this many election timeouts, even without a leader. */
const WAIT_ELECTION_TIMEOUTS = 2

/** When damage was last found, in Unix seconds. It outlasts the restart that repairs the damage. */
let damagedAt = 0

/** What a member offers to clients. */
export interface ServedClientApi {
  readonly services: RpcServiceTable
  readonly receiveBytesMax: number
  /** The URLs of the client ports, with the ports that were chosen for port 0. */
  readonly clientUrls: readonly string[]
}

/** The program in whose process a member runs. */
export interface MemberHostProgram {
  /** Serves the program's own client, from the time at which the client ports are open. */
  serve(member: Member, api: ServedClientApi): { close(): unknown }
}

/** Starts what a command adds to a member that serves. That stops before leadership moves. */
export type FurtherComponents = (
  supervisor: Supervisor,
  serving: { readonly member: RunningMember; readonly api: ServedClientApi; readonly log: Log },
) => Promise<void>

/** What the components of a member are made from. */
export interface MemberComponentInputs {
  /** The backups follow a change. All else keeps its first settings. */
  readonly settings: Pick<LiveValue<CheckedMemberSettings>, 'value' | 'follow'>
  readonly startFurther?: FurtherComponents | undefined
  /** With it, the member sets no flag of V8 and opens no debug socket. */
  readonly hostProgram?: MemberHostProgram
  readonly log: Log
}

/**
 * Starts the components of a member. Resolves when clients are served. A member that follows
 * another etcd, or whose disk is full, calls `onLongWait`, and may then wait for days.
 */
export async function startComponents(
  supervisor: Supervisor,
  { settings, startFurther, hostProgram, log }: MemberComponentInputs,
  onFatal: (error: Error) => void,
  onLongWait: () => void = () => {},
): Promise<void> {
  const { flags } = settings.value
  const dataDir = dataDirOf(flags)
  await refuseHalfRestored(dataDir)
  const auth = await authOptions(flags, log)
  const folder = await makeMemberFolder(flags, log)
  const endStartLock = await supervisor.start({
    name: 'the lock against other starts',
    start: () => lockAgainstStarts(dataDir),
    stop: (unlock) => unlock(),
  })
  const { walDir, forceNewCluster } = flags
  await adoptEtcdData({ dataDir, walDir, forceNewCluster }, log)
  if (walDir !== '') await placeLog(folder, walDir)
  log.info('starting', {
    name: flags.name,
    'data-dir': dataDir,
    version: KEELSON_VERSION,
    ...pace(flags),
  })
  const engine = await loadEngine(flags)
  const acceptor = await acceptorOptions(flags, 'client', dataDir, log)
  const network = switchable(await peerNetwork(flags, engine, dataDir, log))
  const crashPoints = await crashPointWrappers(process.env)
  const deps = {
    clock: realClock,
    disk: crashPoints.disk(createLevelDisk(folder, log, { neverSync: flags.unsafeNoFsync })),
    logDevice: await logDeviceOf(folder, log),
    network: crashPoints.network(network),
    lookup: hostAddressesOf,
    random: realRandom(),
    log,
    onDamage: () => void (damagedAt = realClock.wallTime() / 1000),
    findOlderBackups: async (clusterId: bigint) =>
      settings.value.backups?.findOlder(clusterId, log),
    sha1,
  }
  const options = {
    ...memberOptions(flags),
    ...(await foundCluster(flags, deps.disk, log)),
    // A program would wait for ever, and by default it has no log that says why.
    waitsForOtherCluster: hostProgram === undefined,
    laterPeerCalls: flags.moveFrom.length > 0 ? [MOVE_CALL] : [],
  }
  const member = await supervisor.start({
    name: 'the member',
    start: () => startMember(deps, options, onFatal),
    ready: async (started): Promise<boolean> => (await published) && started.membership.joined(),
    stop: (started) => started.stop(),
  })
  // From here on, the open log holds LevelDB's lock.
  await endStartLock()
  if (hostProgram === undefined) {
    // Nearly all of the state loaded at startup is long-lived.
    collectYoungAtOnce()
    const debug = { raftLog: member.raftLog, commit: () => member.status().raft.commit, network }
    await supervisor.start({
      name: 'the debug socket',
      start: () => serveDebugSocket(join(folder, DEBUG_SOCKET), debug, log),
      stop: close,
    })
  }
  const move = await startMove(supervisor, { member, flags, folder, log })

  const workTimes = flags.metrics === 'extensive' ? new WorkTimes(deps.clock) : undefined
  const services = createServices(member, {
    clock: deps.clock,
    random: deps.random,
    log,
    workTimes,
    backupPlace: () => settings.value.backups?.place,
    ...callLimits(flags),
    ...auth,
    onFatal: (error) => member.fail(error),
  })
  let backups: RunningBackupSchedule | undefined
  const takeBackups = (stopping: AbortSignal): Promise<void> => {
    const pick = (now: CheckedMemberSettings): unknown => changed(BACKUP_SETTINGS, now.flags.given)
    return settings.follow(pick, stopping, async (now, signal) => {
      backups = await now.backups?.start(member, folder, log)
      await aborted(signal).catch(() => backups?.close())
    })
  }
  const metrics = createMetrics(member, {
    backups: () => backups?.metrics(),
    workTimes,
    features: featuresOf(flags.featureGates),
    traffic: () => rpc.traffic(),
    damagedAt: () => damagedAt,
    hasStaleDatabase: () => existsSync(join(folder, 'snap', 'db')),
    certificates: () => certificateLives(flags),
    load: {
      report: (periodMs) => member.ownLoad(periodMs),
      mayShowPrefixes: () => !member.auth.enabled && isStoreAsOpenAsMetrics(flags),
    },
  })
  const shown = { member, metrics, log }
  const limits = serverOptions(flags)
  const counted = countCalls(crashPoints.services(services, member), metrics.calls)
  const clients = await supervisor.start({
    name: 'the HTTP endpoints',
    start: () => openClientSite(flags, counted, shown, limits.receiveBytesMax),
    stop: ({ site }) => site.close(),
  })
  const web = { ...acceptor, onHttp1: clients.site.accept }
  // As in etcd, the client URLs also serve HTTP/1, unless it has URLs of its own.
  const hasWebUrls = flags.listenClientHttpUrls.length > 0
  const shares: RpcClientShares = {
    isShared: () => member.load.mix.isShared,
    clientOf: (connection) => member.load.pathOf(connection),
  }
  const rpc = await supervisor.start({
    name: 'the gRPC server',
    start: () =>
      engine.createServer(clients.services, {
        ...limits,
        shares,
        ...(hasWebUrls ? acceptor : web),
      }),
    stop: (server) => server.close(CLOSE_GRACE_MS),
  })
  for (const url of flags.listenMetricsUrls) {
    const start = () => startHttpServer(url, shown, { ...acceptor, isOwnerOnly: false })
    const http = await supervisor.start({ name: 'the metrics port', start, stop: close })
    log.info('serving metrics and health', { address: http.url })
  }

  // Once the member's attributes are applied, so is every write acknowledged earlier, and as in
  // etcd no read misses one. The wait is limited, so that serializable reads work without a quorum.
  const published: Promise<boolean> = member.upkeep.publish()
  if (move !== undefined && member.move.record?.phase !== 'open') {
    log.info('following etcd: no client is served before `keelson move cut-over`')
    onLongWait()
    await move.untilOpen()
  }
  // A member that joins later learns from its peers that the cluster began with a move.
  published.then(() => member.move.record && markMoved(deps.disk)).catch(onFatal)
  const listen = (bind: () => Promise<string>): Promise<string> => move?.listen(bind) ?? bind()
  await supervisor.start(task('the backups', takeBackups, onFatal))
  const http = hasWebUrls
    ? await supervisor.start({
        name: 'the HTTP ports',
        start: () => new ConnectionAcceptor(web),
        stop: close,
      })
    : undefined
  // The servers stop later, so clients can still call while leadership moves.
  await supervisor.start({ name: 'the leadership', start: () => {}, stop: () => member.resign() })
  await Promise.race([published, sleep(realClock, WAIT_ELECTION_TIMEOUTS * flags.electionTimeout)])
  const clientUrls: string[] = []
  await supervisor.start({
    name: 'the client ports',
    start: async (stopping) => {
      // A script that sees an added member serve takes it for a voter, and may stop the next one.
      const isListed = member.members().some(({ ID }) => ID === member.identity.id)
      if (!isListed && flags.initialClusterState === 'existing') await published
      await member.membership.joined()
      await member.upkeep.space.untilFitToServe(stopping, onLongWait)
      stopping.throwIfAborted()
      if (http !== undefined) {
        for (const url of flags.listenClientHttpUrls) {
          log.info('serving HTTP to clients', { address: await listen(() => http.listen(url)) })
        }
      }
      for (const url of flags.listenClientUrls) {
        const address = await listen(() => rpc.listen(url))
        log.info('serving client traffic', { address })
        clientUrls.push(address)
      }
    },
  })
  const api = { services: clients.services, receiveBytesMax: limits.receiveBytesMax, clientUrls }
  if (hostProgram !== undefined) {
    const start = () => hostProgram.serve(member, api)
    await supervisor.start({ name: "the program's client", start, stop: close })
  }
  if (move !== undefined) {
    await supervisor.start(
      task('the watch on the old etcd', (signal) => move.whileServing(signal), onFatal),
    )
  }
  await startFurther?.(supervisor, { member, api, log })
}

/** Makes the member's folder, unless the directory has data that the flags exclude. */
async function makeMemberFolder(flags: MemberSettings, log: Log): Promise<string> {
  const dataDir = dataDirOf(flags)
  const folder = join(dataDir, 'member')
  if (flags.moveFrom.length > 0 && existsSync(join(folder, 'snap'))) {
    throw new DataDirError(
      'unfitForMove',
      `${dataDir} holds etcd's data, and --move-from needs a new --data-dir`,
    )
  }
  // A new member beside those would look like a store that has lost its keys.
  if (
    !existsSync(folder) &&
    [UP_MARK, 'm1/member'].every((name) => existsSync(join(dataDir, name)))
  ) {
    throw new DataDirError(
      'foreign',
      `${dataDir} holds the members of keelson up: run keelson up --data-dir ${dataDir}, or ` +
        'choose another directory',
    )
  }
  await makeFolder(folder)
  await warnOfOpenFolders(dataDir, folder, log)
  if (process.platform === 'darwin') {
    log.warn('on macOS a power cut can lose acknowledged writes; use it for development only')
  }
  return folder
}

/** The settings that an operator checks first when a member behaves unlike its peers. */
function pace(flags: MemberSettings): LogFields {
  const names = [
    'heartbeat-interval',
    'election-timeout',
    'snapshot-count',
    'snapshot-catchup-entries',
    'quota-backend-bytes',
    'max-request-bytes',
  ] as const
  return Object.fromEntries(names.map((name) => [name, flags[keyOf(name)]]))
}

/** Discovers a new member's initial cluster, if the flags ask for SRV or token discovery. */
async function foundCluster(
  flags: MemberSettings,
  disk: MemberDataDisk,
  log: Log,
): Promise<object> {
  const isAsked = flags.discoverySrv !== '' || flags.discoveryToken !== ''
  if (!isAsked || (await isInitialised(disk))) return {}
  return (await import('./discover-cluster.ts')).discoverCluster(flags, log)
}
