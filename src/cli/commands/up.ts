import { constants } from 'node:os'
import { resolve } from 'node:path'
import { Command, Option } from 'commander'
import { errorText } from '../../base/index.ts'
import {
  ENDING_SIGNALS,
  LocalCluster,
  readRecord,
  type LocalClusterOptions,
} from '../../member/supervisor/index.ts'
import { ClusterWatcher } from '../local/cluster-watcher.ts'
import { serveControlSocket } from '../local/control-socket.ts'
import { findMembers } from '../local/member-pid.ts'
import { directory } from '../flags/read-argument.ts'
import type { UpObjects } from '../local/up-objects.ts'
import { proveItServes } from '../local/smoke-test.ts'
import { UpScreen, type MemberView } from '../local/up-screen.ts'

/** The ports that etcd's own three-member example listens on. */
const CLIENT_PORTS = [2379, 22379, 32379]
/** Who starts a cluster in one command has nobody who compacts it. */
const CARE = ['--auto-compaction-retention=1h', '--auto-compaction-near-quota']
const START_TIMEOUT_MS = 60_000
const STOP_GRACE_MS = 10_000
const REFRESH_MS = 500

interface UpOptions {
  readonly dataDir: string
  readonly members: string
  readonly json?: boolean
  readonly objects: boolean
}

/** `keelson up`: a cluster on this machine, in the foreground until it is signalled. */
export function upCommand(): Command {
  return (
    new Command('up')
      .description('start a cluster on this machine and show how it does')
      .option('--data-dir <dir>', 'where data, logs and cluster.json go', directory, 'data')
      .option('--members <count>', 'how many', '3')
      .option('--json', 'one line of JSON once it serves, for scripts')
      .option('--no-objects', "members do not serve Kubernetes' API")
      // Once it had to be asked for.
      .addOption(new Option('--objects').default(true).hideHelp())
      .action(async (options: UpOptions) => {
        process.exitCode = await up(options)
      })
  )
}

async function up(options: UpOptions): Promise<number> {
  const count = Number(options.members)
  if (!Number.isInteger(count) || count < 1 || count > 9) {
    complain('--members is a number from 1 to 9')
    return 2
  }
  const signalled = new Promise<NodeJS.Signals>((resolve) => {
    for (const signal of ENDING_SIGNALS) process.once(signal, resolve)
  })
  const ports = options.json === true ? {} : { clientPorts: CLIENT_PORTS.slice(0, count) }
  const objects = options.objects ? await planObjects(options, count) : undefined
  const cluster = await openCluster(options.dataDir, {
    members: count,
    flags: CARE,
    ...ports,
    ...(objects === undefined ? {} : { ownFlags: (at) => objects.flagsOf(at) }),
  })
  if (cluster === undefined) return 1
  if (await isRunning(cluster.dir)) {
    complain(
      `a cluster already runs in ${cluster.dir}: stop it with keelson cluster ` +
        `--data-dir ${options.dataDir} stop`,
    )
    return 1
  }
  // Whatever ends this process, such as the end of who reads its output, ends the members too.
  process.once('exit', () => void cluster.stop(STOP_GRACE_MS))
  const watcher = new ClusterWatcher(cluster)
  try {
    const started = cluster.start(START_TIMEOUT_MS, complain)
    // Members that a signal ends while they start are no failure to start.
    started.catch(() => undefined)
    const opened = objects?.open()
    opened?.catch(() => undefined)
    const signal = await Promise.race([signalled, started])
    if (typeof signal === 'string') return await end(cluster, signal)
    await opened
    return await run(cluster, watcher, signalled, { isJson: options.json === true, objects })
  } catch (error) {
    complain(errorText(error))
    await cluster.stop(STOP_GRACE_MS)
    return 1
  } finally {
    watcher.close()
    objects?.close()
  }
}

/** What signs certificates is loaded here, since all commands load this file. */
async function planObjects(options: UpOptions, count: number): Promise<UpObjects> {
  const { UpObjects } = await import('../local/up-objects.ts')
  return UpObjects.plan(resolve(options.dataDir), count, options.json === true)
}

function complain(text: string): void {
  console.error(`keelson up: ${text}`)
}

/** Undefined, with the reason said, when the directory holds something else. */
async function openCluster(
  dir: string,
  options: LocalClusterOptions,
): Promise<LocalCluster | undefined> {
  try {
    return await LocalCluster.open(dir, options)
  } catch (error) {
    complain(errorText(error))
    return undefined
  }
}

/** Whether a member that the directory's record names runs. */
async function isRunning(dir: string): Promise<boolean> {
  const record = await readRecord(dir).catch(() => undefined)
  const members = await findMembers(dir, record?.members ?? [])
  return members.some(({ state }) => state !== 'stopped')
}

async function run(
  cluster: LocalCluster,
  watcher: ClusterWatcher,
  signalled: Promise<NodeJS.Signals>,
  { isJson, objects }: { readonly isJson: boolean; readonly objects: UpObjects | undefined },
): Promise<number> {
  const control = await serveControlSocket(cluster)
  const look = async (): Promise<readonly MemberView[]> => {
    const views = await watcher.look()
    objects?.heed(views)
    await cluster.writeRecord(leaderOf(views))
    return views
  }
  const count = async (): Promise<number> =>
    isJson || objects === undefined ? 0 : watcher.countObjects()
  let views = await look()
  const screen = new UpScreen(cluster.dir, isJson, objects?.kubeconfig)
  const proof = await proveItServes(cluster.members.map(({ spec }) => spec.client))
  const record = { ...cluster.record(leaderOf(views)), kubeconfig: objects?.kubeconfig }
  if (isJson) console.log(JSON.stringify(record))
  else screen.show(views, proof, await count())

  let signal: NodeJS.Signals | undefined
  while (signal === undefined) {
    const pause = new Promise<undefined>((resolve) => {
      setTimeout(() => resolve(undefined), REFRESH_MS)
    })
    signal = await Promise.race([signalled, pause])
    if (signal !== undefined) break
    views = await look()
    screen.show(views, proof, await count())
  }
  screen.stopping()
  await control.close()
  const status = await end(cluster, signal)
  screen.stopped()
  return status
}

/** Ctrl-C asks for a clean stop, which is a success; another signal is passed on as the status. */
async function end(cluster: LocalCluster, signal: NodeJS.Signals): Promise<number> {
  await cluster.stop(STOP_GRACE_MS)
  await cluster.writeRecord('')
  return signal === 'SIGINT' ? 0 : 128 + constants.signals[signal]
}

function leaderOf(views: readonly MemberView[]): string {
  return views.find((view) => view.leads)?.name ?? ''
}
