import { setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net'
import { PATIENT_DIALING } from '../base/index.ts'
import { TEST_CLUSTER_COMMAND } from '../local/testing/protocol/index.ts'
import { BACKUP_JOB_COMMAND, CHANGES_JOB_COMMAND } from '../store/backup/jobs/jobs.ts'
import { isCtlCommand } from '../store/ctl/ctl-commands.ts'
import { hasKeyForm, namesKeys } from '../store/ctl/key-forms.ts'
import { OVERVIEW } from './overview.ts'
import { CONSOLE_COMMAND } from '../console/process/setup.ts'
import { CONTROL_PLANE_COMMAND } from '../kube/control-plane/process/messages.ts'
import { KUBE_APISERVER_COMMAND } from '../local/envtest/index.ts'
import { NODE_COMMAND, STOP_COMMAND } from '../machines/layout/machine.ts'
import {
  DNS_STAND_IN_COMMAND,
  FAULTS_COMMAND,
  SOCKET_MAKER_COMMAND,
} from '../os/program/program-path.ts'

const EXIT_USAGE = 2

/** The commands of the child processes, which take their orders from a parent. */
const CHILDREN = new Map<string, () => Promise<number>>([
  [
    CONTROL_PLANE_COMMAND,
    async () => (await import('../kube/control-plane/process/child.ts')).runControlPlaneChild(),
  ],
  [CONSOLE_COMMAND, async () => (await import('../console/process/child.ts')).runConsoleChild()],
  [
    BACKUP_JOB_COMMAND,
    async () => (await import('../machines/backups/job-child.ts')).runBackupJobChild(),
  ],
  [
    CHANGES_JOB_COMMAND,
    async () => (await import('../store/backup/jobs/changes-child.ts')).runChangesChild(),
  ],
  [NODE_COMMAND, async () => (await import('../machines/process/joined-node.ts')).runNodeChild()],
  [
    DNS_STAND_IN_COMMAND,
    async () => (await import('../machines/agent/dns-stand-in.ts')).runDnsStandIn(),
  ],
  [
    SOCKET_MAKER_COMMAND,
    async () => (await import('../local/up/lan/socket-maker.ts')).runSocketMaker(),
  ],
  [
    TEST_CLUSTER_COMMAND,
    async () =>
      (await import('../local/testing/process/test-cluster-child.ts')).runTestClusterChild(),
  ],
])

/**
 * Runs `keelson` with these arguments and resolves with its exit code. Commands are imported
 * lazily, so that a member does not load the CLI and the CLI does not load the member.
 */
export async function runKeelson(given: readonly string[]): Promise<number | undefined> {
  setDefaultAutoSelectFamilyAttemptTimeout(PATIENT_DIALING.autoSelectFamilyAttemptTimeout)
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // The reader, such as `head`, has exited, or the terminal was closed.
    if (error.code === 'EPIPE' || error.code === 'EIO') process.exit()
    throw error
  })
  if (given.length === 0) {
    process.stderr.write(OVERVIEW)
    return EXIT_USAGE
  }
  if (['help', '--help', '-h'].includes(given.join(' '))) {
    process.stdout.write(OVERVIEW)
    return 0
  }
  const args = normalize(given)
  const [first = ''] = args
  if (first === 'server') {
    // The server parses its flags as etcd does.
    return (await import('./commands/server.ts')).runServerCommand(args.slice(1))
  }
  const child = CHILDREN.get(first)
  if (child !== undefined) {
    if (process.send !== undefined) return child()
    console.error(`keelson: only Keelson itself starts ${first}; see keelson --help`)
    return EXIT_USAGE
  }
  if (first === KUBE_APISERVER_COMMAND) {
    return (await import('./commands/envtest.ts')).runKubeApiserver(args.slice(1))
  }
  if (first === 'run') return (await import('./commands/run.ts')).runRunCommand(args)
  if (first === 'kubectl') return (await import('./commands/kubectl.ts')).runKubectlCommand(args)
  if (first === '--version' || first === '-V') {
    return (await import('./commands/server.ts')).runServerCommand(['--version'])
  }
  if (first === 'version' && args.length === 1) {
    return (await import('./commands/version.ts')).runVersion()
  }
  if (first === 'ctl' || (await isForCtl(args))) {
    return (await import('./commands/ctl.ts')).runCtlHere(first === 'ctl' ? args.slice(1) : args)
  }
  if (first === 'agent') return (await import('./commands/agent.ts')).runAgentCommand(args)
  if (first === 'join' || first === 'init') {
    return (await import('./commands/join.ts')).runJoinCommand(args)
  }
  if (first === STOP_COMMAND)
    return (await import('../machines/layout/shutdown.ts')).endPodsAtShutdown()
  if (first === FAULTS_COMMAND) return (await import('./commands/status.ts')).printFaults()
  const { withExamples } = await import('./examples-help.ts')
  if (first === 'sim')
    return (await import('../verify/sim/program.ts')).runSim(args.slice(1), withExamples)
  if (first === 'chaos')
    return (await import('../verify/chaos/index.ts')).runChaosProgram(args.slice(1), withExamples)
  return (await import('./program.ts')).runProgram(args)
}

/** Runs the worker thread of `keelson/embed`. It starts here, so that it is part of the bundle. */
export async function runMemberThread(): Promise<never> {
  setDefaultAutoSelectFamilyAttemptTimeout(PATIENT_DIALING.autoSelectFamilyAttemptTimeout)
  return (await import('../store/embed/thread/index.ts')).runEmbeddedMember()
}

/** Whether `args` are a ctl command, whose flags may come first: `--endpoints=URL get KEY`. */
async function isForCtl(args: readonly string[]): Promise<boolean> {
  const [first = '', ...rest] = afterOutputFlag(args)
  if (first === 'status') return !(await (await import('./status-route.ts')).asksForHealth(args))
  if (hasKeyForm(first)) return namesKeys(rest)
  if (isCtlCommand(first)) return true
  return first.startsWith('--') && first !== '--help' && rest.some(isCtlCommand)
}

/** All commands have that flag, so the word after it decides. */
function afterOutputFlag(args: readonly string[]): readonly string[] {
  const [, flag, value] = /^(-w|-o|--output)(.*)/.exec(args[0] ?? '') ?? []
  return flag === undefined ? args : afterOutputFlag(args.slice(value === '' ? 2 : 1))
}

/** Rewrites alternative spellings of a command. */
function normalize(given: readonly string[]): readonly string[] {
  const [first, second] = given
  // With keelson installed as `etcd`, `etcd gateway` arrives as `server gateway`.
  if (first === 'server' && second === 'gateway') return given.slice(1)
  if (first === 'help' && second === 'all') return ['--help']
  // `help X` becomes `X --help`, because the commands use different parsers.
  return first === 'help' && second !== undefined ? [...given.slice(1), '--help'] : given
}
