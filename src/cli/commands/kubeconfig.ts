import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Command, InvalidArgumentError } from 'commander'
import { directory, httpsUrl } from '../flags/read-argument.ts'
import { MEMBER_FILES } from '../join/flags.ts'
import { checkKeysDir } from './object-kubeconfig.ts'

const UP_FILES = { kubeconfig: 'kubeconfig', keys: 'object-keys' }
const DAYS_MAX = 3650
/** X.509's limit of a common name and of an organization. */
const NAME = /^\P{Cc}{1,64}$/u

interface KubeconfigFlags {
  readonly user: string
  readonly group?: readonly string[]
  readonly days: number
  readonly file?: string
  readonly dataDir: string
  readonly objectKeysDir?: string
  readonly server?: string
}

/** `keelson kubeconfig`: credentials for a person. */
export function kubeconfigCommand(): Command {
  return new Command('kubeconfig')
    .description('make a kubeconfig for a user, who may do what role bindings allow')
    .requiredOption('--user <name>', 'name of the user', name)
    .option(
      '--group <name>',
      'a group of the user; may be repeated',
      (group, earlier: readonly string[] | undefined) => [...(earlier ?? []), name(group)],
    )
    .option('--days <count>', 'how long it is valid; it cannot be revoked', days, 365)
    .option('--file <path>', 'write it to this new file instead of standard output')
    .option('--data-dir <dir>', 'directory of a cluster of keelson up or init', directory, 'data')
    .option('--object-keys-dir <dir>', "directory of another cluster's CA", directory)
    .option('--server <url>', 'URL under which the user reaches the API server', httpsUrl)
    .action(write)
}

function name(text: string): string {
  if (NAME.test(text)) return text
  throw new InvalidArgumentError('Expected 1 to 64 characters, without control characters')
}

function days(text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= DAYS_MAX) return Number(text)
  throw new InvalidArgumentError(`Expected a number from 1 to ${DAYS_MAX}`)
}

async function write(flags: KubeconfigFlags): Promise<void> {
  const { user, group: groups = [], dataDir, objectKeysDir, file } = flags
  if (objectKeysDir !== undefined && flags.server === undefined) {
    throw new InvalidArgumentError('--object-keys-dir needs --server')
  }
  const layout = existsSync(join(dataDir, MEMBER_FILES.kubeconfig)) ? MEMBER_FILES : UP_FILES
  const server = flags.server ?? (await serverIn(dataDir, layout.kubeconfig))
  const keysDir = objectKeysDir ?? join(dataDir, layout.keys)
  if (file !== undefined && existsSync(file)) throw new Error(`${file} exists; remove it first`)
  checkKeysDir(keysDir, server)
  const { kubeconfigText } = await import('../../kube/control-plane/kubeconfig-text.ts')
  const text = await kubeconfigText(keysDir, server, { name: user, groups, days: flags.days })
  if (groups.includes('system:masters')) {
    console.error('warning: system:masters may do everything, and no binding can take that away')
  }
  if (file === undefined) return void process.stdout.write(text)
  await writeFile(file, text, { flag: 'wx', mode: 0o600 })
  console.error(`wrote ${file}; give the user rights with kubectl create rolebinding`)
}

async function serverIn(dataDir: string, kubeconfig: string): Promise<string> {
  const text = await readFile(join(dataDir, kubeconfig), 'utf8').catch(() => '')
  const [, server] = /server: (https:\S+)/.exec(text) ?? []
  if (server !== undefined) return server
  const advice = 'pass --data-dir, or --object-keys-dir and --server'
  throw new Error(`${dataDir} holds no Kubernetes cluster of keelson up or init; ${advice}`)
}
