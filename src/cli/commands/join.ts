import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { Command, InvalidArgumentError } from 'commander'
import { errorText, printable, UsageError } from '../../base/index.ts'
import type { SystemdInstallFlagExtras } from '../../machines/init-and-join/prepare.ts'
import { splitToken } from '../../kube/api/objects/credentials/bootstrap-token.ts'
import type { MachineRecord } from '../../machines/layout/machine.ts'
import { CONFIG_FILE } from '../../machines/settings/machine-paths.ts'
import type { PreparedMachine } from '../../machines/process/open-machine.ts'
import {
  CONFIG_KEYS,
  INIT_SETTINGS,
  JOIN_SETTINGS,
  MEMBER_MACHINE_SETTINGS,
  type MachineSettings,
  type JoinSettings,
} from '../../machines/settings/machine.ts'
import { NODE_SETTINGS } from '../../kube/settings/node.ts'
import { readSettings, type GivenSettingTexts } from '../../base/settings/setting.ts'
import { httpsUrl } from '../flags/read-argument.ts'
import { withSettings } from '../flags/setting-options.ts'
import { show, type OutputFormatFlag } from '../printer.ts'
import { rootCommand, runCommand, withCommands } from '../run-command.ts'
import type { RestorePointChoice } from '../../machines/settings/restore-point.ts'

// What runs a machine is imported late, because every command loads this file.

/** The settings that apply to a machine that only votes. */
const OF_VOTER: readonly string[] = [
  'ca-hash',
  'certificate-key',
  'config',
  'control-plane',
  'data-dir',
  'install',
  'keep-history',
  'name',
  'node-ip',
  'output',
  'server',
  'server-flag',
  'token',
  'vote-only',
] satisfies (keyof typeof JOIN_SETTINGS)[]

/** Runs `keelson join` or `init` without loading the other commands, which would stay in memory. */
export function runJoinCommand(args: readonly string[]): Promise<number> {
  return runCommand(withCommands(rootCommand(), [initCommand(), joinCommand()]), args, errorText)
}

/** `keelson init`: makes this machine the first of a cluster. */
export function initCommand(): Command {
  const command = new Command('init').description(
    'run the first machine of a cluster: a member, an API server and a node',
  )
  return withSettings(command, INIT_SETTINGS, (line) => init(line))
}

/** Runs or installs the first machine, with the flags of a command line. */
export async function init(
  line: MachineSettings & RestorePointChoice,
  wantsVolumes = false,
): Promise<void> {
  const given = await withConfig(line, line.given)
  const stray = Object.keys(given).find((name) => !(name in INIT_SETTINGS))
  if (stray !== undefined) {
    const advice = 'on a machine that has joined, run keelson join'
    const file = line.config ?? CONFIG_FILE
    throw new UsageError(`${file}: ${stray} is a key of keelson join; ${advice}`)
  }
  const { prepareInit } = await import('../../machines/init-and-join/init.ts')
  const { withLike } = await import('../../machines/like-k3s/cluster-likeness.ts')
  const read = readSettings(INIT_SETTINGS, await withLike(given, console.error))
  const flags = { ...read, restoreTo: line.restoreTo }
  const prepare = (more: SystemdInstallFlagExtras): Promise<PreparedMachine> =>
    prepareInit({ ...flags, ...more })
  if (flags.restore === undefined) return launch('init', line, prepare)
  const { finishRestore } = await import('../../machines/restores/cluster/finish-restore.ts')
  const finish = {
    // A running member is in its own directory.
    flags: {
      ...flags,
      backupPasswordFile: flags.backupPasswordFile && resolve(flags.backupPasswordFile),
    },
    wantsVolumes,
    startedAt: Date.now(),
    tell: (text: string) => console.error(printable(text)),
  }
  if (wantsVolumes) {
    const { checkVolumesPassword } = await import('../../machines/backups/restore-password.ts')
    await checkVolumesPassword(flags)
  }
  await launch('init', line, prepare, async (machine) => {
    return { volumes: await finishRestore(machine, finish) }
  })
}

/** `keelson join`: makes this machine a node of a cluster, and perhaps a member. */
export function joinCommand(): Command {
  const command = new Command('join')
    .description(
      'run this machine as a node of a cluster; keelson token create prints the full join command',
    )
    .argument('[url]', "URL of an API server (default: the config file's server)", httpsUrl)
  return withSettings(command, JOIN_SETTINGS, async (parsed, url) => {
    // Every user of the machine can read a command line.
    process.title = 'keelson join'
    const line = { ...parsed, given: { ...parsed.given, ...(url && { server: [url] }) } }
    const own = readSettings(JOIN_SETTINGS, await withConfig(line, line.given))
    const server = checkJoin(own)
    // Before the member's code is loaded, which would grow the heap for good.
    if (own.voteOnly) (await import('../../os/supervisor/tune-engine.ts')).tuneEngineForSize()
    const { prepareJoin } = await import('../../machines/init-and-join/join.ts')
    const { withLike } = await import('../../machines/like-k3s/cluster-likeness.ts')
    const flags = readSettings(JOIN_SETTINGS, await withLike(own.given, console.error))
    await launch('join', line, (more) => prepareJoin(server, { ...flags, ...more }))
  })
}

/** `keelson upgrade`: restarts the service with this program, which may be newer or older. */
export function upgradeCommand(): Command {
  return new Command('upgrade')
    .description(
      "back up the store, and restart this machine's service with this version of Keelson",
    )
    .option('--force', 'take no backup, and restart even if another member is down')
    .action((_: object, command: Command) => upgrade(command.optsWithGlobals()))
}

async function upgrade({
  force,
  output,
}: OutputFormatFlag & { readonly force?: boolean }): Promise<void> {
  const { upgrade: run } = await import('../../machines/upgrade/upgrade.ts')
  const json = await run(force ?? false, console.error)
  const role = json.voteOnly ? 'member' : 'node'
  const done = `the ${role} ${json.node} is ready with Keelson ${json.version}`
  await show({ json, head: ['done'], rows: [[done]] }, output)
}

/** The config file's settings, each replaced by the flag of its name. */
async function withConfig(
  { config, install }: MachineSettings,
  given: GivenSettingTexts,
): Promise<GivenSettingTexts> {
  const path = config ?? CONFIG_FILE
  if (!existsSync(path)) {
    if (config === undefined || install) return given
    throw new UsageError(`there is no config file ${path}`)
  }
  const { readMachineConfig } = await import('../../machines/settings/machine-config.ts')
  return { ...(await readMachineConfig(path, CONFIG_KEYS)), ...given }
}

/** `finish` runs once the machine has been started, and adds to the JSON. */
async function launch(
  command: 'init' | 'join',
  { install: isInstall, config, output, given }: MachineSettings,
  prepareWith: (more: SystemdInstallFlagExtras) => Promise<PreparedMachine>,
  finish?: (machine: MachineRecord) => Promise<object>,
): Promise<void> {
  if (!isInstall) {
    const { runMachine } = await import('../../machines/process/run-machine.ts')
    const prepared = await prepareWith({})
    finish?.(prepared.machine).catch((error: unknown) => console.error(printable(errorText(error))))
    return runMachine(prepared)
  }
  const { install } = await import('../../machines/init-and-join/install.ts')
  let prepared: PreparedMachine | undefined
  const prepare = async (
    stopService: SystemdInstallFlagExtras['stopService'],
  ): Promise<PreparedMachine> =>
    (prepared = await prepareWith({ typed: Object.keys(given), stopService }))
  // The Nodes of a backup are Ready for a while, although their machines may be gone.
  const triesPods = !('restore' in given)
  const done = await install({ command, config, given, prepare, triesPods, tell: console.error })
  const more = prepared && (await finish?.(prepared.machine))
  if (output === 'json') return console.log(JSON.stringify({ ...done, ...more }))
  if (done.voteOnly) console.log(`the member ${done.node} votes in the store's quorum`)
  else if (done.podsTried) console.log(`the node ${done.node} is ready`)
  else console.log(`the node ${done.node} is installed, but no test pod was run`)
  if (done.kubeconfig !== null) console.log(`export KUBECONFIG=${done.kubeconfig}`)
}

/** Returns the server's URL. The secrets are checked here: commander would repeat a bad value. */
function checkJoin(flags: JoinSettings): string {
  const { server, token, caHash, controlPlane, voteOnly, certificateKey, given } = flags
  const isMember = controlPlane || voteOnly
  if (server === undefined || caHash === undefined) {
    const missing = server === undefined ? 'the URL of an API server' : '--ca-hash'
    throw new InvalidArgumentError(
      `${missing} is required; keelson token create prints the full join command`,
    )
  }
  if (token !== undefined && splitToken(token) === undefined) {
    throw new InvalidArgumentError('--token must have the form abcdef.0123456789abcdef')
  }
  if (isMember && token !== undefined && !/^[0-9a-f]{64}$/.test(certificateKey ?? '')) {
    const source = 'of 64 hexadecimal digits that keelson token create --control-plane prints'
    const flag = voteOnly ? '--vote-only' : '--control-plane'
    throw new InvalidArgumentError(`${flag} needs the --certificate-key ${source}`)
  }
  const unused = Object.keys(given).find((name) => !OF_VOTER.includes(name))
  if (voteOnly && unused !== undefined) {
    const cause = 'such a machine runs no node, no API server and no backups'
    throw new InvalidArgumentError(`--${unused} has no effect with --vote-only: ${cause}`)
  }
  const ofMember = [
    'api-address',
    'certificate-key',
    'keep-history',
    'server-flag',
    ...Object.keys(MEMBER_MACHINE_SETTINGS),
  ]
  // A node's agent has some of those flags too.
  const stray = ofMember.find((name) => name in given && !(name in NODE_SETTINGS))
  if (stray !== undefined && !isMember) {
    throw new InvalidArgumentError(`--${stray} needs --control-plane`)
  }
  return httpsUrl(server)
}
