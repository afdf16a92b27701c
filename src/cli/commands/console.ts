import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Command, InvalidArgumentError, Option } from 'commander'
import { LINK_MINUTES, type ConsoleLink } from '../../console/process/one-time-console-links.ts'
import { CONSOLE_PORT } from '../../console/process/loopback.ts'
import type { ConsoleStoreTarget } from '../../console/server/index.ts'
import { parseEndpoint } from '../../rpc/index.ts'
import { processIo, readLogin, readTls, toUrl } from '../../store/ctl/index.ts'
import { CONSOLE_SOCKET } from '../../console/process/setup.ts'
import { between, directory } from '../flags/read-argument.ts'
import { ask } from '../../rpc/json-socket/index.ts'
import { installedDir } from '../../machines/layout/installed-dir.ts'
import { refuseVoteOnly } from '../../machines/layout/machine.ts'
import { CONTROL_SOCKET } from '../../local/up/control/control-socket.ts'
import { show, type CliOutputFormat } from '../printer.ts'
import { MEMBER_FILES } from '../../store/process/enclosing-dirs.ts'

/** A suspended process must not hold up the command. */
const ANSWER_MS = 5000
const STORE_FLAGS = ['cacert', 'cert', 'key', 'insecureSkipTlsVerify', 'user', 'password'] as const

interface ConsoleFlags {
  readonly endpoints?: string
  readonly cacert?: string
  readonly cert?: string
  readonly key?: string
  readonly insecureSkipTlsVerify?: boolean
  readonly user?: string
  readonly password?: string
  readonly kubeconfig?: string
  readonly context?: string
  readonly port?: number
  readonly dataDir?: string
  readonly output: CliOutputFormat
}

/** `keelson console`: a link to a running console, or a console of its own. */
export function consoleCommand(): Command {
  const help =
    'data directory of a running keelson up or member (default: ./data, ' +
    "or this machine's directory)"
  const dataDir = new Option('--data-dir <dir>', help)
    .argParser(directory)
    .conflicts(['endpoints', 'kubeconfig', 'port'])
  return new Command('console')
    .description('print a sign-in link for the web console, or serve a console for any cluster')
    .addOption(dataDir)
    .option('--endpoints <list>', 'serve a console for the etcd with these client addresses')
    .option('--cacert <file>', "verify the store's certificate with this CA bundle")
    .option('--cert <file>', 'client certificate for the store')
    .option('--key <file>', 'key of the client certificate')
    .option('--insecure-skip-tls-verify', "do not verify the store's certificate")
    .option('--user <name[:password]>', 'user of the store; prompts for a missing password')
    .option('--password <password>', 'password of that user')
    .option('--kubeconfig <file>', 'serve a console for the Kubernetes of this kubeconfig')
    .option('--context <name>', 'context of the kubeconfig')
    .option(
      '--port <number>',
      `loopback port to serve on; 0 for any (default: ${CONSOLE_PORT})`,
      between(0, 65_535),
    )
    .action((_flags: object, command: Command) => run(command.optsWithGlobals<ConsoleFlags>()))
}

async function run(flags: ConsoleFlags): Promise<void> {
  const { endpoints, kubeconfig, output } = flags
  if (endpoints === undefined && STORE_FLAGS.some((name) => flags[name] !== undefined)) {
    throw new InvalidArgumentError("the store's TLS and user flags need --endpoints")
  }
  if (kubeconfig === undefined && flags.context !== undefined) {
    throw new InvalidArgumentError('--context needs --kubeconfig')
  }
  const print = (link: ConsoleLink): Promise<void> => {
    return show({ json: link, head: ['sign-in link'], rows: [[link.consoleLink]] }, output)
  }
  if (endpoints === undefined && kubeconfig === undefined) {
    if (flags.port !== undefined) {
      throw new InvalidArgumentError('--port needs --endpoints or --kubeconfig')
    }
    return print(await askForLink(flags.dataDir))
  }
  const { serveConsole } = await import('../../console/process/standalone.ts')
  const store = endpoints === undefined ? undefined : await readStore(endpoints, flags)
  await serveConsole({ ...flags, store }, async (link) => {
    await print(link)
    if (output === 'json') return
    const again = `kill -USR2 ${process.pid} prints another link`
    console.error(
      `This link works once, within ${LINK_MINUTES} minutes; ${again}. Ctrl-C stops the console.`,
    )
  })
}

async function askForLink(given: string | undefined): Promise<ConsoleLink> {
  const dir = given ?? 'data'
  const machineDir = given ?? (await installedDir())
  const sockets = [join(dir, CONTROL_SOCKET), join(dir, CONSOLE_SOCKET)]
  const isMember = existsSync(join(machineDir, MEMBER_FILES.member))
  if (isMember) {
    sockets.push(join(machineDir, MEMBER_FILES.store, CONSOLE_SOCKET))
  }
  for (const socket of sockets) {
    const reply = await ask(socket, { command: 'console' }, AbortSignal.timeout(ANSWER_MS))
    if (reply !== undefined) return reply.result as ConsoleLink
  }
  if (isMember) {
    const { readMemberRecord } = await import('../../machines/layout/machine-dir.ts')
    refuseVoteOnly(await readMemberRecord(machineDir))
  }
  const advice = 'pass --data-dir, or --endpoints or --kubeconfig to serve a separate console'
  throw new Error(
    `neither keelson up nor a member with --listen-console-urls runs in ${dir}: ${advice}`,
  )
}

async function readStore(list: string, flags: ConsoleFlags): Promise<ConsoleStoreTarget> {
  const { cacert = '', cert = '', key = '', insecureSkipTlsVerify = false } = flags
  const { user = '', password = '' } = flags
  const tls = await readTls({ cacert, cert, key, insecureSkipTlsVerify, insecureTransport: true })
  const endpoints = list
    .replace(/,$/, '')
    .split(',')
    .map((each) => toUrl(each.trim(), tls !== undefined))
  for (const url of endpoints) parseEndpoint(url)
  // The prompt goes to stderr, since stdout may be JSON.
  const io = processIo()
  const prompting = { ...io, write: async (text: string | Uint8Array) => io.warn(String(text)) }
  return { endpoints, tls, login: await readLogin(prompting, { user, password, authJwtToken: '' }) }
}
