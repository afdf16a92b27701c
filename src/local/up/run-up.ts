import { constants } from 'node:os'
import { resolve } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { UsageError } from '../../base/index.ts'
import { ENDING_SIGNALS, stderrLog } from '../../os/index.ts'
import { checkChoices } from '../../kube/control-plane/process/check-settings.ts'
import { LocalCluster, readRecord } from '../../store/process/local-cluster/index.ts'
import { rangesGiven } from '../../machines/layout/ranges.ts'
import { likenessOf } from '../../kube/control-plane/like-k3s/index.ts'
import { BACKUP_SETTINGS } from '../../store/settings/backups.ts'
import { CONTROL_PLANE_SETTINGS } from '../../kube/settings/control-plane.ts'
import { withDefaults } from '../../store/settings/defaults.ts'
import { argumentsOf, changed, flagsOf, without } from '../../base/settings/setting.ts'
import type { UpSettings } from './settings.ts'
import { close, Supervisor } from '../../os/supervisor/index.ts'
import { tuneEngineForSize } from '../../os/supervisor/tune-engine.ts'
import { awaitStart, type StartedUpCluster } from './await-start.ts'
import { UpMemberStatusPoller, type UpMemberView } from './up-member-status-poller.ts'
import { serveControlSocket } from './control/control-socket.ts'
import { findMembers } from '../../store/process/local-cluster/member-pid.ts'
import { listNodes } from './control/node-control.ts'
import type { UpKubernetesView, UpDisplay } from './display.ts'
import { controlPlaneFlags } from './member-flags.ts'
import { keepLike, withLike } from './up-like.ts'
import { keepRanges, upRanges } from './up-ranges.ts'
import { planNodes } from './nodes/node-runtime.ts'
import { prepareUp } from './restore/prepare-up.ts'
import { writeScrapeTargets } from './scrape-targets.ts'
import { UpConsole } from './up-console.ts'
import type { UpKube } from './up-kube.ts'

/** The client ports of etcd's own three-member example. */
const CLIENT_PORTS = [2379, 22379, 32379]
const STOP_GRACE_MS = 10_000
const REFRESH_MS = 500

/** Brings back the volumes of the backup from which the store was restored. It never rejects. */
export type RestoreVolumes = (objects: UpKubernetesView, signal: AbortSignal) => Promise<void>

/** A cluster that is planned, and has not started. */
interface PreparedUpCluster {
  readonly cluster: LocalCluster
  readonly objects: UpKube | undefined
  readonly settings: UpSettings
  readonly screen: UpDisplay
  /** It runs before the cluster counts as ready. */
  readonly restoreVolumes: RestoreVolumes | undefined
  /** Resolves with the first signal that asks the process to stop. */
  readonly signalled: Promise<NodeJS.Signals>
}

/** The running components that the status needs. */
interface UpStatusComponents {
  readonly watcher: UpMemberStatusPoller
  readonly web: UpConsole | undefined
}

/** Runs a cluster on this machine until a signal stops it. Resolves with the exit status. */
export async function runUp(
  own: UpSettings,
  screen: UpDisplay,
  restoreVolumes?: RestoreVolumes,
): Promise<number> {
  const settings = await withLike(own, (text) => screen.warn(text))
  if (!settings.objects && (settings.nodes ?? 0) > 0) {
    throw new UsageError('--nodes needs the Kubernetes API: remove --no-objects')
  }
  await checkChoices(settings)
  const signalled = new Promise<NodeJS.Signals>((resolve) => {
    // The handlers stay, because npm forwards Ctrl-C, which then arrives twice.
    for (const signal of ENDING_SIGNALS) process.on(signal, resolve)
  })
  tuneEngineForSize()
  const planned = await planCluster(settings, screen, signalled, restoreVolumes !== undefined)
  const plan = { ...planned, settings, screen, signalled, restoreVolumes }
  // Any exit stops the members too, such as the one after stdout was closed.
  process.once('exit', () => void plan.cluster.stop(STOP_GRACE_MS))
  const supervisor = new Supervisor(stderrLog('keelson up'))
  let signal: NodeJS.Signals
  try {
    const parts = await startComponents(supervisor, plan)
    const serving = supervisor.start({
      name: 'the smoke test',
      start: (stopping) =>
        awaitStart(plan.cluster, parts.watcher, (text) => screen.warn(text), stopping),
    })
    const first = await Promise.race([signalled, serving])
    signal = typeof first === 'string' ? first : await showStatus(plan, parts, first)
    screen.stopping()
  } finally {
    await supervisor.stop()
  }
  screen.stopped()
  // Ctrl-C and `keelson down` ask for a clean stop, which is a success.
  return signal === 'SIGINT' ? 0 : 128 + constants.signals[signal]
}

/** Restores a backup if asked to, and chooses the nodes and the ports. */
async function planCluster(
  settings: UpSettings,
  screen: UpDisplay,
  signalled: Promise<unknown>,
  restoresVolumes: boolean,
): Promise<Pick<PreparedUpCluster, 'cluster' | 'objects'>> {
  const { dataDir, members, json, backupTo, given } = settings
  const warn = (text: string): void => screen.warn(text)
  const [ofApi] = Object.keys(changed(without(CONTROL_PLANE_SETTINGS, 'addons'), given))
  if (!settings.objects && ofApi !== undefined) {
    throw new UsageError(`--${ofApi} needs the Kubernetes API, which --no-objects turns off`)
  }
  await assertNotRunning(dataDir)
  const layout = { members, clientPorts: json ? [] : CLIENT_PORTS, onPortTaken: warn }
  const restored = await prepareUp(settings, layout, warn, signalled)
  if (restored?.hadRealNodes) {
    warn(
      restoresVolumes
        ? 'this command restores the saved volumes once the nodes have started'
        : 'to restore saved volumes too, run keelson restore volumes PLACE --password-file FILE',
    )
  }
  const objects = settings.objects
    ? await planKube({ ...settings, ...restored?.nodes }, warn).catch(restored?.giveUp)
    : undefined
  const cluster = await LocalCluster.open(dataDir, {
    ...layout,
    flags: [
      ...flagsOf(withDefaults('up', { 'auto-compaction-retention': [settings.keepHistory] })),
      ...(backupTo === '' ? [] : argumentsOf(BACKUP_SETTINGS, given)),
    ],
    ownFlags: (at) => objects?.flagsOf(at) ?? [],
  })
  return { cluster, objects }
}

async function planKube(settings: UpSettings, warn: (text: string) => void): Promise<UpKube> {
  const nodes = await planNodes(settings.runtime, settings.nodes, settings.dataDir)
  if (nodes.warning !== undefined) warn(nodes.warning)
  const { UpKube } = await import('./up-kube.ts')
  const ranges = upRanges(settings)
  const given = { ...settings.given, ...rangesGiven(ranges) }
  const flags = await controlPlaneFlags({ ...settings, given })
  await keepRanges(settings.dataDir, ranges)
  await keepLike(settings)
  const likeness = likenessOf(settings.like)
  return UpKube.plan({
    dir: resolve(settings.dataDir),
    anyPort: settings.json,
    flags,
    nodes,
    ranges,
    agentFlags: [
      `--pod-network=${settings.podNetwork}`,
      ...(likeness ? [`--like=${likeness.name}`] : []),
      ...(settings.agentFlag ?? []),
    ],
    roleLabels: likeness?.roleLabels,
    isOffline: settings.offline,
    warn,
  })
}

async function assertNotRunning(dataDir: string): Promise<void> {
  const dir = resolve(dataDir)
  const record = await readRecord(dir).catch(() => undefined)
  const members = await findMembers(dir, record?.members ?? [])
  const isStopped = members.every(({ state }) => state === 'stopped')
  if (isStopped && (await listNodes(dir)).length === 0) return
  const advice = `stop it with keelson down --data-dir ${dataDir}`
  throw new Error(`a cluster already runs in ${dir}: ${advice}`)
}

async function startComponents(
  supervisor: Supervisor,
  { cluster, objects, settings, screen }: PreparedUpCluster,
): Promise<UpStatusComponents> {
  const warn = (text: string): void => screen.warn(text)
  const watcher = await supervisor.start({
    name: 'the members',
    start: () => new UpMemberStatusPoller(cluster),
    stop: async (started) => {
      started.close()
      await cluster.stop(STOP_GRACE_MS)
      await cluster.writeRecord('')
    },
  })
  await cluster.launch()
  const web = settings.console
    ? await supervisor.start({
        name: 'the console',
        start: () => UpConsole.listen(settings.json, warn),
        stop: close,
      })
    : undefined
  await supervisor.start({
    name: 'the control socket',
    start: () => serveControlSocket(cluster, objects?.nodes, web && (() => web.issueLink())),
    stop: close,
  })
  if (objects !== undefined) {
    await supervisor.start({ name: 'the Kubernetes API', start: () => objects, stop: close })
    await objects.open()
  }
  if (objects !== undefined && (settings.manifests !== '' || settings.k3sManifests !== '')) {
    const { warnOfManifests } = await import('./manifest-warnings.ts')
    const watching = new AbortController()
    await supervisor.start({
      name: 'the watch of the manifests',
      start: () => warnOfManifests(objects.kubeconfig, warn, watching.signal),
      stop: async () => watching.abort(),
    })
  }
  await writeScrapeTargets(cluster, objects?.servers ?? [])
  return { watcher, web }
}

async function showStatus(
  { cluster, objects, settings, screen, signalled, restoreVolumes }: PreparedUpCluster,
  { watcher, web }: UpStatusComponents,
  { views: firstViews, report }: StartedUpCluster,
): Promise<NodeJS.Signals> {
  web?.serve(cluster, objects)
  const link = web?.issueLink()
  const update = async (views: readonly UpMemberView[]): Promise<void> => {
    objects?.updateRouting(views)
    await cluster.writeRecord(leaderOf(views))
    const count = screen.isLive && objects !== undefined ? await watcher.countObjects() : 0
    screen.show(views, report, objects, count, link && web?.describe(link))
  }
  objects?.updateRouting(firstViews)
  await cluster.writeRecord(leaderOf(firstViews))
  void objects?.nodes.startOnceUsed(firstViews.map(({ client }) => client))
  const early = await Promise.race([signalled, objects?.nodes.untilResumed()])
  if (early !== undefined) return early
  await update(firstViews)
  if (objects !== undefined && restoreVolumes !== undefined) {
    const stopping = new AbortController()
    void signalled.then(() => stopping.abort())
    await restoreVolumes(objects, stopping.signal)
    if (stopping.signal.aborted) return signalled
  }
  const kubernetes = objects && {
    kubeconfig: objects.kubeconfig,
    nodes: objects.plan.names,
    runtime: objects.plan.runtime,
    registry: objects.registry.address,
  }
  screen.ready({ ...cluster.record(leaderOf(firstViews)), ...kubernetes, ...link })
  for (let views = firstViews; ; await update(views)) {
    // A lone member stays the leader, so without a screen only its exit is news.
    const isSettled = settings.json && views.length === 1 && leaderOf(views) !== ''
    const due = isSettled ? cluster.members[0]?.exited : wait(REFRESH_MS)
    const signal = await Promise.race([signalled, due])
    if (signal !== undefined) return signal
    views = await watcher.look()
  }
}

function leaderOf(views: readonly UpMemberView[]): string {
  return views.find((view) => view.leads)?.name ?? ''
}
