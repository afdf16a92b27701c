// `keelson takeover`: from a running k3s or kubeadm to a running Keelson, on one machine.
import { basename, join, resolve } from 'node:path'
import { saveLiveKeys } from '../../store/snapshot/index.ts'
import { errorText, listText } from '../../base/index.ts'
import { Node, Pod } from '../../kube/api/generated/core.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { KUBELET_DIR } from '../../kube/node/volumes/paths.ts'
import { makeFolder, realClock } from '../../os/index.ts'
import { assertRoot } from '../agent/host.ts'
import { FILES } from '../layout/machine-dir.ts'
import { rangesOf } from '../process/member-flags.ts'
import { k3sRegistries, keepK3sFiles } from '../like-k3s/k3s-settings.ts'
import { INIT_SETTINGS } from '../settings/machine.ts'
import { joinGiven, readSettings, type GivenSettingTexts } from '../../base/settings/setting.ts'
import { allOf } from './objects/origin.ts'
import { encodeCluster } from './objects/stored-cluster.ts'
import { checkRoom } from './check-host.ts'
import {
  blockersIn,
  checkMachine,
  type CheckedTakeoverMachine,
  type TakeoverCheckRequest,
} from './check-machine.ts'
import { conversionOf, judgeUnreadable } from './check-objects.ts'
import { awaitHandover } from './handover.ts'
import { copyImages, keepWholeCopy } from './images.ts'
import {
  FIRST_STORE,
  firstServerOf,
  isFirstServer,
  JOURNAL_DIR,
  lockJournal,
  readJournal,
  writeJournal,
  type ClusterWideTakeoverDecisions,
  type TakeoverJournal,
} from './journal.ts'
import { setKubeletFolderAside } from './kubelet-folder.ts'
import { apiOwner, isKeelson, nodeAccessOf } from './node-access.ts'
import type { TakeoverSourceControlPlane } from './old-machine.ts'
import { removeOldNetwork } from './old-network.ts'
import { isBlocked, stopOldService } from './old-service.ts'
import { awaitCaughtUp, readOldCluster } from './old-store.ts'
import {
  awaitBaseline,
  lacksNothing,
  servedOnlyBy,
  takeBaseline,
  withoutWorkloads,
  workloadOf,
  type TakeoverRegressions,
} from './proof.ts'
import { ServerTakeoverSequencer } from './server-takeover-sequencer.ts'
import {
  copyPrivately,
  keelsonClientOf,
  joinCluster,
  sharedKeyOf,
  startFirstServer,
} from './start-keelson.ts'
import { signOfUninstall } from './survey.ts'
import { backUpVolumes, createPassword } from './volume-backups.ts'
import { adoptVolumes } from './volumes.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { findingText } from '../../base/health/finding.ts'

const STATIC_PODS = '/etc/keelson/static-pods'
/** How long the proof waits for machines whose takeover may be running at the same time. */
const OTHERS_MS = 30_000
const CHOICES = 'run keelson takeover again to go on, or keelson takeover back to undo it'

/** Options of {@link takeOver}. */
export interface TakeoverOptions extends TakeoverCheckRequest {
  readonly isForced: boolean
  /** How long the pods and Services get to work again. */
  readonly timeoutMs: number
  /** Gets the findings of the check, before anything changes. It rejects to stop there. */
  readonly confirm: (findings: readonly HealthFinding[], isBlocked: boolean) => Promise<void>
  readonly tell: (progress: string) => void
}

/** Begins a takeover, or goes on with this machine's. Resolves with the findings of its proof. */
export async function takeOver(order: TakeoverOptions): Promise<readonly HealthFinding[]> {
  assertRoot()
  await lockJournal()
  const known = await readJournal()
  if (known?.phase === 'clearing' || known?.phase === 'restarting') {
    throw new Error('the way back has not finished; run keelson takeover back again')
  }
  const late = order.adopted.find((name) => known?.adopted.includes(name) === false)
  if (late !== undefined) {
    throw new Error(`this takeover began without --adopt-volume ${late}, and cannot adopt it now`)
  }
  if (known !== undefined && Object.keys(order.given).length > 0) {
    order.tell('warning: this takeover goes on with the settings that it began with')
  }
  const planned = known ?? (await begin(order))
  const turns = planned.phase === 'stopping' ? await turnsOf(planned, order.tell) : undefined
  if (known === undefined) await turns?.untilAllPrepared()
  let journal = known ?? (await writeJournal(planned))
  // The machine's own network changes, which may end the user's connection.
  process.on('SIGHUP', () => {})
  try {
    if (journal.phase === 'stopping') journal = await stopOld(journal, turns, order.tell)
    if (journal.phase === 'starting') journal = await startKeelson(journal, order.tell)
  } catch (cause) {
    throw new Error(`${errorText(cause)}; ${CHOICES}`, { cause })
  }
  return prove(journal, order)
}

/** All that can be done while the old cluster runs. A failure here leaves it untouched. */
async function begin(order: TakeoverOptions): Promise<TakeoverJournal> {
  const { isForced, adopted, tell } = order
  tell('checking the cluster and this machine')
  const { findings, fit } = await checkMachine(order)
  const hasBlocker = blockersIn(findings, isForced).length > 0
  await order.confirm(findings, hasBlocker)
  if (fit === undefined || hasBlocker) throw new Error('nothing was changed')
  const { old, node, servers } = fit
  const given = await copyFiles(fit)
  const flags = readSettings(INIT_SETTINGS, given)
  const runtimeDir = join(resolve(flags.dataDir), FILES.containerd)
  const uncopied = fit.hasRuntime
    ? await copyImages(old.runtimeSocket, runtimeDir, flags, tell)
    : await keepWholeCopy(runtimeDir, tell)
  for (const { names, cause, isUsed } of uncopied) {
    const problem = `the image ${names[0]} cannot be copied, so it must be pulled again: ${cause}`
    if (isUsed && !isForced)
      throw new Error(`${problem}; nothing was stopped; pass --force to go on`)
    tell(`warning: ${problem}`)
  }
  const baseline = await takeBaseline(node.client, node.name)
  let handover: ClusterWideTakeoverDecisions = {
    volumes: [],
    replaced: [],
    pods: flags.clusterCidr,
  }
  if (old.server === undefined) {
    if ((await apiOwner(node.client)) !== 'keelson') {
      tell('this machine is prepared; it waits for keelson takeover on each server')
    }
    handover = await awaitHandover(node.client)
    const own = handover.volumes.filter((one) => one.node === node.name)
    const [blocker] = blockersIn(await checkRoom(old, flags, own, true), isForced)
    if (blocker !== undefined) throw new Error(`nothing was stopped: ${findingText(blocker)}`)
  }
  const stamp = new Date(realClock.wallTime()).toISOString().replaceAll(/[-:]|\.\d+/g, '')
  const phase = 'stopping'
  return { phase, stamp, old, node: node.name, servers, given, adopted, baseline, handover }
}

/** Undefined unless this machine is one of several servers. */
async function turnsOf(
  journal: TakeoverJournal,
  tell: TakeoverOptions['tell'],
): Promise<ServerTakeoverSequencer | undefined> {
  if (journal.servers.length === 0) return undefined
  const turns = new ServerTakeoverSequencer(
    journal.servers,
    journal.node,
    await sharedKeyOf(journal),
    tell,
  )
  await turns.listen()
  return turns
}

/** The old uninstall script deletes the originals. Resolves with flags that name the copies. */
async function copyFiles({ old, given }: CheckedTakeoverMachine): Promise<GivenSettingTexts> {
  const dir = resolve(readSettings(INIT_SETTINGS, given).dataDir)
  const { keys = {}, fileFlags = {} } = old.server ?? {}
  for (const [name, source] of Object.entries(keys)) {
    await copyPrivately(source, join(dir, FILES.keys, name))
  }
  if (old.server !== undefined) await createPassword(dir)
  for (const file of old.staticPods) await copyPrivately(file, join(STATIC_PODS, basename(file)))
  const copies = Object.entries(fileFlags).map(([flag, name]) => [
    flag,
    [join(dir, FILES.keys, name)],
  ])
  const folder = join(dir, FILES.like)
  const registries = old.registriesFile && (await k3sRegistries(old.registriesFile, folder))
  return joinGiven(registries ? registries.given : {}, {
    ...(old.staticPods.length > 0 && { 'pod-manifest-path': [STATIC_PODS] }),
    ...(await keepK3sFiles({ ...given, ...Object.fromEntries(copies) }, folder)),
  })
}

async function stopOld(
  journal: TakeoverJournal,
  turns: ServerTakeoverSequencer | undefined,
  tell: TakeoverOptions['tell'],
): Promise<TakeoverJournal> {
  const { old } = journal
  const first = firstServerOf(journal)
  let { handover } = journal
  if (!isBlocked(old)) {
    await turns?.untilOwnTurn()
    // Once the quorum is lost, the first server can miss nothing any more.
    if (first && old.server) await awaitCaughtUp(old.server, first.ip).catch(() => undefined)
  }
  tell(`stopping ${old.unit} and its pods`)
  await stopOldService(old, async () => {
    turns?.announceStopped()
    if (first === undefined) return
    tell(`waiting for Keelson on ${first.name}`)
    handover = await awaitHandover((await nodeAccessOf(old, first)).client)
  })
  if (old.server && first === undefined) {
    tell('copying the store')
    handover = await copyStore(journal, old.server)
  }
  await removeOldNetwork(handover.pods, old.distribution)
  return writeJournal({ ...journal, handover, phase: 'starting' })
}

async function copyStore(
  { old, given, adopted }: TakeoverJournal,
  server: TakeoverSourceControlPlane,
): Promise<ClusterWideTakeoverDecisions> {
  await makeFolder(JOURNAL_DIR)
  const cluster = await readOldCluster(server, 'stopped', JOURNAL_DIR)
  const [unreadable] = judgeUnreadable(cluster.unreadable)
  if (unreadable !== undefined) throw new Error(findingText(unreadable))
  const conversion = conversionOf(cluster.objects, old.distribution, adopted)
  const ranges = rangesOf(given)
  await saveLiveKeys(FIRST_STORE, encodeCluster(cluster, conversion, ranges, realClock.wallTime()))
  const replaced = new Set(allOf([...conversion.removed], Pod).map(workloadOf))
  return { volumes: conversion.volumes, replaced: [...replaced], pods: ranges.pods }
}

async function startKeelson(
  journal: TakeoverJournal,
  tell: TakeoverOptions['tell'],
): Promise<TakeoverJournal> {
  const { old, node, given, stamp, handover } = journal
  const volumes = handover.volumes.filter((one) => one.node === node)
  if (volumes.length > 0) tell(`moving the volumes: ${listText(volumes.map(({ name }) => name))}`)
  await adoptVolumes(volumes, readSettings(INIT_SETTINGS, given).rootDir, stamp)
  if (old.distribution === 'k3s' && !(await setKubeletFolderAside())) {
    tell(`warning: ${KUBELET_DIR} is a mount point, so drivers do not find Keelson's files there`)
  }
  await (isFirstServer(journal) ? startFirstServer : joinCluster)(journal, tell)
  return writeJournal({ ...journal, phase: 'moved' })
}

/** A Service may have its pods on a machine that has not moved yet, and so is out of reach. */
async function prove(
  journal: TakeoverJournal,
  { timeoutMs, tell }: TakeoverOptions,
): Promise<readonly HealthFinding[]> {
  const { ok, warning, failure } = verdictsOf('proof')
  const { old, node, handover } = journal
  const baseline = withoutWorkloads(journal.baseline, handover.replaced)
  const client = await keelsonClientOf(journal)
  tell('waiting for the pods and Services that worked before')
  let unmoved: readonly string[] = []
  let excused: ReadonlySet<string> = new Set()
  let othersEnd: number | undefined
  const isDone = async (lacks: TakeoverRegressions): Promise<boolean> => {
    unmoved = (await client.list(Node)).items
      .filter(({ status }) => !isKeelson(status.nodeInfo?.kubeletVersion ?? ''))
      .map(({ metadata }) => metadata.name)
    if (lacks.pods.length > 0) return false
    othersEnd ??= realClock.now() + OTHERS_MS
    excused = await servedOnlyBy(client, unmoved)
    const isExcused = lacks.listeners.every(({ service }) => excused.has(service))
    return lacksNothing(lacks) || (isExcused && realClock.now() > othersEnd)
  }
  const lacks = await awaitBaseline(client, { node, baseline }, timeoutMs, isDone)
  const back = (await signOfUninstall(old)) ? '' : ', or keelson takeover back to return'
  const way = `run keelson why -A for the cause${back}`
  const waits = unmoved.length > 0 && 'run keelson takeover there, and then here again'
  const findings = [
    ...lacks.pods.map((lack) => failure('NotReadyAgain', `After the move, ${lack}.`, way)),
    ...lacks.listeners.map(({ service, lack }) => {
      return excused.has(service)
        ? warning('MachineNotMoved', `For now, ${lack}.`)
        : failure('NotReadyAgain', `After the move, ${lack}.`, way)
    }),
    ...(waits
      ? [
          warning(
            'MachineNotMoved',
            `These machines still run ${old.distribution}: ${listText(unmoved)}.`,
            waits,
          ),
        ]
      : []),
  ]
  if (findings.some(({ level }) => level === 'failure')) return findings
  const answers = lacksNothing(lacks) ? ', and each Service that answered here answers again' : ''
  return [
    ok(
      `Keelson runs ${node}. Its pods that were ready (${baseline.pods.length}) are ready again${answers}.`,
    ),
    ...findings,
    ...(isFirstServer(journal) ? await backUpVolumes(journal, tell) : []),
  ]
}
