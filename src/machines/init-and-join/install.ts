// `--install`: makes systemd run this machine, now and after every boot.
import { existsSync } from 'node:fs'
import { chmod, mkdir, writeFile } from 'node:fs/promises'
import { delimiter, dirname, join, resolve } from 'node:path'
import { errorText, printable, sleep } from '../../base/index.ts'
import { Lease } from '../../kube/api/generated/coordination.ts'
import { Node } from '../../kube/api/generated/core.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { hasReportedSince } from '../../kube/client/node-liveness.ts'
import { findProgram, realClock, replaceFile, runProgram, textOrEmpty } from '../../os/index.ts'
import { assertRoot } from '../agent/host.ts'
import { MAIN } from '../../os/program/program-path.ts'
import { updateMachineConfig } from '../settings/machine-config.ts'
import { CONFIG_KEYS } from '../settings/machine.ts'
import { without, type GivenSettingTexts } from '../../base/settings/setting.ts'
import { commandClient } from '../layout/discovery.ts'
import { FILES, readCa, readMemberRecord, readPair } from '../layout/machine-dir.ts'
import type { MachineRecord } from '../layout/machine.ts'
import { CONFIG_FILE } from '../settings/machine-paths.ts'
import type { PreparedMachine } from '../process/open-machine.ts'
import { systemctl } from '../layout/systemctl.ts'
import { adoptKeys, serviceVariables } from '../layout/service-environment.ts'
import {
  isOwnUnit,
  pathOf,
  SCOPES_FILE,
  SCOPES_TEXT,
  UNIT,
  UNIT_FILE,
  unitText,
} from '../layout/unit.ts'
import { checkServingRequest } from '../doctor/serving-request.ts'
import type { MachineSetupFlags } from './prepare.ts'
import type { HealthFinding } from '../../base/health/finding.ts'
import { findingText } from '../../base/health/finding.ts'

const SYSTEM_PATH = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin']
const READY_MS = 600_000
/** The cluster normally approves a serving certificate well within this time. */
const NOTICE_MS = 5000
/** Long enough for the controllers to move to another member. */
const APPROVAL_MS = 45_000
const POLL_MS = 500
const LOG_ADVICE = 'see journalctl -u keelson'

/** The command line of `init` or `join` that is to be installed. */
export interface SystemdInstallRequest {
  readonly command: 'init' | 'join'
  readonly config: string | undefined
  /** What the command line adds to the config file. */
  readonly given: GivenSettingTexts
  /** Checks the settings and the host, stops a running service, and enrols the machine. */
  readonly prepare: (stopService: MachineSetupFlags['stopService']) => Promise<PreparedMachine>
  readonly tell: (progress: string) => void
  /** Whether the command ends with `doctor --try` for this node. */
  readonly triesPods?: boolean
}

/** The JSON of `--install`. Only a machine with an API server has a kubeconfig. */
export interface SystemdInstallResult {
  readonly node: string
  readonly server: string
  readonly unit: string
  readonly config: string
  readonly kubeconfig: string | null
  readonly voteOnly: boolean
  readonly podsTried: boolean
}

/** Resolves when the node is ready. A second run changes the settings, and restarts the service. */
export async function install(order: SystemdInstallRequest): Promise<SystemdInstallResult> {
  assertRoot()
  assertInstallable()
  const config = resolve(order.config ?? CONFIG_FILE)
  let isStopped = false
  const stop = async (): Promise<void> => {
    order.tell(`stopping ${UNIT}; pods keep running`)
    isStopped = true
    await systemctl('stop', UNIT)
  }
  const stopService = (await stateOfUnit()).isRunning ? stop : undefined
  const prepared = await writeService(order, config, stopService).catch(async (error: unknown) => {
    if (isStopped) await systemctl('start', UNIT)
    throw error
  })
  order.tell(`starting ${UNIT}`)
  const began = realClock.wallTime()
  await systemctl('enable', UNIT)
  await systemctl('start', UNIT)
  // After the start, so that a slow or failing sync does not keep a member down.
  await syncInstallation(prepared.machine)
  const { machine, url } = prepared
  const voteOnly = machine.member?.isVoteOnly ?? false
  order.tell(`waiting for the ${voteOnly ? 'member' : 'node'} ${machine.name}`)
  await awaitReady(prepared, began)
  const podsTried = !!order.triesPods && !voteOnly && (await tryPods(prepared, order.tell))
  const kubeconfig =
    machine.member === undefined || voteOnly ? null : join(machine.dir, FILES.kubeconfig)
  return { node: machine.name, server: url, unit: UNIT, config, kubeconfig, voteOnly, podsTried }
}

/** Why no pod can be tried on this machine now. */
function obstacleToPods({ flags, containerdDir }: MachineRecord): string | undefined {
  // What these need can only be installed after this command has returned.
  const isComplete =
    flags.podNetwork !== 'none' && flags.dns && flags.serviceProxy && !flags.cloudProvider
  if (!isComplete)
    return 'the self-test was skipped; run keelson doctor --try once your add-ons run'
  if (containerdDir && !flags.sandboxImage) return undefined
  return "the self-test was skipped, because it needs Keelson's own containerd and sandbox image"
}

/** False if none can be tried. Rejects with the failures, and leaves the service running. */
async function tryPods(
  prepared: PreparedMachine,
  tell: SystemdInstallRequest['tell'],
): Promise<boolean> {
  const { machine } = prepared
  const { dir, name } = machine
  const pending = machine.member ? undefined : await awaitApproval(prepared, NOTICE_MS)
  if (pending) tell(printable(`warning: ${findingText(pending)}`))
  const obstacle = obstacleToPods(machine)
  if (obstacle !== undefined) {
    tell(obstacle)
    return false
  }
  if (pending) {
    tell(`waiting up to ${APPROVAL_MS / 1000} s for the approval`)
    if (await awaitApproval(prepared, APPROVAL_MS)) {
      const advice = 'follow the warning above, and then run keelson doctor --try here'
      throw new Error(`the node ${name} is installed, but has no serving certificate; ${advice}`)
    }
  }
  tell('running a self-test with pods; a check that fails takes 90 s or more')
  const { proveMachine } = await import('../doctor/self-test.ts')
  const findings = await proveMachine(dir, 'node')
  for (const one of findings) tell(printable(`${one.level}: ${one.check}: ${findingText(one)}`))
  if (!findings.some(({ level }) => level === 'failure')) return true
  const advice = 'fix the failures above, and run keelson doctor --try'
  throw new Error(`the node ${name} is installed, but its pods do not work; ${advice}`)
}

/** Resolves with a finding if the node's serving certificate is not approved within the time. */
async function awaitApproval(
  prepared: PreparedMachine,
  patienceMs: number,
): Promise<HealthFinding | undefined> {
  const { dir, name } = prepared.machine
  const client = await nodeClient(prepared)
  for (const end = realClock.now() + patienceMs; ; await sleep(realClock, POLL_MS)) {
    // The self-test reports an API that fails.
    const pending = await checkServingRequest(client, dir, name).catch(() => undefined)
    if (pending === undefined || realClock.now() > end) return pending
  }
}

async function nodeClient({ machine: { dir }, url }: PreparedMachine): Promise<KubeClient> {
  const pair = await readPair(join(dir, FILES.client))
  if (pair === undefined) throw new Error('it has no certificate')
  return commandClient({ url, ca: await readCa(dir), credentials: { get: async () => pair } })
}

/** Makes this process find the containerd of the service, which may be off the caller's PATH. */
export function adoptServicePath(): void {
  const dirs = pathOf(textOrEmpty(UNIT_FILE)).split(delimiter)
  const own = dirs.filter((dir) => dir !== '' && !SYSTEM_PATH.includes(dir))
  process.env['PATH'] = [...own, process.env['PATH'] ?? SYSTEM_PATH].flat().join(delimiter)
}

function assertInstallable(): void {
  if (!existsSync('/run/systemd/system')) {
    throw new Error(
      '--install needs systemd, which is not running on this host; ' +
        'have your init system run the same command without --install',
    )
  }
  if (existsSync(UNIT_FILE) && !isOwnUnit(textOrEmpty(UNIT_FILE))) {
    throw new Error(`${UNIT_FILE} was not written by --install; stop that service and remove it`)
  }
}

async function writeService(
  order: SystemdInstallRequest,
  config: string,
  stopService: MachineSetupFlags['stopService'],
): Promise<PreparedMachine> {
  // A restore runs in this process.
  adoptKeys(await serviceVariables())
  const prepared = await order.prepare(stopService)
  await prepared.unlock()
  // A machine that has joined needs neither secret again.
  await updateMachineConfig(config, without(CONFIG_KEYS, 'token', 'certificate-key'), order.given)
  const command = [process.execPath, MAIN, order.command, `--config=${config}`]
  const dirs = [prepared.machine.dir, resolve(prepared.machine.flags.rootDir)]
  await replaceFile(UNIT_FILE, Buffer.from(unitText(command, servicePath(), dirs)))
  await chmod(UNIT_FILE, 0o644)
  await mkdir(dirname(SCOPES_FILE), { recursive: true })
  await writeFile(SCOPES_FILE, SCOPES_TEXT)
  await systemctl('daemon-reload')
  order.tell(`wrote ${config} and ${UNIT_FILE}`)
  return prepared
}

/**
 * Writes to disk all that the next boot needs. systemd does not sync the link that enables a unit,
 * and the program itself may have been unpacked only seconds ago.
 */
async function syncInstallation({ dir, flags }: MachineRecord): Promise<void> {
  await runProgram(['sync', '-f', ...[MAIN, dir, flags.rootDir, UNIT_FILE].filter(existsSync)])
}

/** The service runs the programs that were checked, wherever this user's PATH has them. */
function servicePath(): string {
  const found = ['containerd', 'runc'].flatMap((name) => findProgram(name) ?? [])
  const others = found.map((path) => dirname(path)).filter((dir) => !SYSTEM_PATH.includes(dir))
  return [...new Set([...others, ...SYSTEM_PATH])].join(delimiter)
}

async function stateOfUnit(): Promise<{ readonly isRunning: boolean; readonly restarts: number }> {
  const text = await systemctl('show', '--property=ActiveState,NRestarts', UNIT)
  const restarts = Number(/^NRestarts=(\d+)/m.exec(text)?.[1] ?? 0)
  return { isRunning: /^ActiveState=activ/m.test(text), restarts }
}

async function awaitReady(prepared: PreparedMachine, since: number): Promise<void> {
  const before = await stateOfUnit()
  for (const end = realClock.now() + READY_MS; ; await sleep(realClock, POLL_MS)) {
    const problem = await problemOf(prepared, since).catch(errorText)
    if (problem === undefined) return
    const { isRunning, restarts } = await stateOfUnit()
    if (!isRunning || restarts > before.restarts) {
      throw new Error(`${UNIT} is installed, but the service has stopped; ${LOG_ADVICE}`)
    }
    if (realClock.now() > end)
      throw new Error(`the machine is not ready: ${problem}; ${LOG_ADVICE}`)
  }
}

/** The Node's condition may be an earlier run's, so its Lease must be new too. */
async function problemOf(prepared: PreparedMachine, since: number): Promise<string | undefined> {
  const { machine } = prepared
  const { dir, name } = machine
  if (machine.member?.isVoteOnly) return problemOfVoter(dir)
  const client = await nodeClient(prepared)
  const lease = await client.get(Lease, { namespace: 'kube-node-lease', name })
  if (!hasReportedSince(lease, since)) return 'its agent has not reported'
  const conditions = (await client.get(Node, { name }))?.status?.conditions ?? []
  const ready = conditions.find(({ type }) => type === 'Ready')
  // A network add-on can only be installed after this command has returned.
  if (ready?.status === 'True' || machine.flags.podNetwork === 'none') return undefined
  return ready?.message ?? 'it has no status'
}

/** Rejects until the member answers a read that needs the quorum. */
async function problemOfVoter(dir: string): Promise<string | undefined> {
  const record = await readMemberRecord(dir)
  if (record?.isLearner !== false) return 'its member does not vote yet'
  const { withOwnStore } = await import('../process/membership.ts')
  await withOwnStore(dir, record, (store) => store.members())
  return undefined
}
