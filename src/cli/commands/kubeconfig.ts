import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { Command, InvalidArgumentError } from 'commander'
import { findOwnCluster } from '../../machines/find-cluster/index.ts'
import { UP_DIR } from '../../machines/layout/installed-dir.ts'
import { between, directory, httpsUrl } from '../flags/read-argument.ts'

const DAYS_MAX = 3650
/** X.509's limit of a common name and of an organization. */
const NAME = /^\P{Cc}{1,64}$/u

interface KubeconfigCommandFlags {
  readonly user: string
  readonly group?: readonly string[]
  readonly days: number
  readonly file?: string
  readonly dataDir?: string
  readonly objectKeysDir?: string
  readonly server?: string
}

/** `keelson kubeconfig`: credentials for a person. */
export function kubeconfigCommand(): Command {
  return new Command('kubeconfig')
    .description('create a kubeconfig for a user, whose permissions come from role bindings')
    .requiredOption('--user <name>', 'name of the user', name)
    .option(
      '--group <name>',
      'a group of the user; may be repeated',
      (group, earlier: readonly string[] | undefined) => [...(earlier ?? []), name(group)],
    )
    .option(
      '--days <count>',
      "days until the user's certificate expires",
      between(1, DAYS_MAX),
      365,
    )
    .option('--file <path>', 'write the kubeconfig to this new file instead of standard output')
    .option(
      '--data-dir <dir>',
      "the cluster's data directory (default: ./data, or this machine's directory)",
      directory,
    )
    .option(
      '--object-keys-dir <dir>',
      'sign with the CA in this directory, for a cluster that up or init did not create',
      directory,
    )
    .option('--server <url>', 'URL at which the user reaches the API server', httpsUrl)
    .action(write)
}

function name(text: string): string {
  if (NAME.test(text)) return text
  throw new InvalidArgumentError('Expected 1 to 64 characters, without control characters')
}

async function write(flags: KubeconfigCommandFlags): Promise<void> {
  const { user: name, group: groups = [], days, file } = flags
  if (flags.objectKeysDir !== undefined && flags.server === undefined) {
    throw new InvalidArgumentError('--object-keys-dir needs --server')
  }
  if (file !== undefined && existsSync(file)) throw new Error(`${file} exists; remove it first`)
  const dataDir = flags.dataDir ?? (await findOwnCluster())?.dir ?? UP_DIR
  const { issueForUser } = await import('../../machines/certificates/kubeconfigs.ts')
  const text = await issueForUser({ name, groups, days }, { ...flags, dataDir })
  if (groups.includes('system:masters')) {
    console.error('warning: system:masters may do everything, and no binding can take that away')
  }
  if (file === undefined) return void process.stdout.write(text)
  await writeFile(file, text, { flag: 'wx', mode: 0o600 })
  console.error(`wrote ${file}; give the user rights with kubectl create rolebinding`)
}
