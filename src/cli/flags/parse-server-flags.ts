import { Command, CommanderError, Option } from 'commander'
import { UsageError } from '../../base/index.ts'
import { bool } from '../../base/settings/kinds.ts'
import { OLD_FLAGS } from '../../store/settings/old-flags.ts'
import { addFlags } from './setting-options.ts'
import {
  SERVER_SETTINGS,
  readServerSetup,
  type ServerSetup,
} from '../../machines/member/settings.ts'

/** What the command line asks for. */
export type ParsedServerArguments =
  | ({ readonly type: 'run' } & ServerSetup)
  | { readonly type: 'version' }
  | { readonly type: 'help'; readonly text: string }
  | { readonly type: 'refused'; readonly message: string }

/** Reads etcd's flags (`--a=b`, `--a b`, `-a=b`; a bare boolean is true), variables and file. */
export async function parseServerFlags(
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
): Promise<ParsedServerArguments> {
  const command = new Command('keelson server')
    .description("Runs one member. Accepts etcd's flags and ETCD_ environment variables.")
    .exitOverride()
    .configureOutput({ writeOut: () => {}, writeErr: () => {} })
    .allowExcessArguments(false)
    .addOption(new Option('--version', 'print the versions and exit'))
  // Like a boolean, an old flag may come with a value or without one.
  const old = Object.fromEntries(Object.keys(OLD_FLAGS).map((name) => [name, bool('false', '')]))
  const given = addFlags(command, { ...SERVER_SETTINGS, ...old })
  try {
    command.parse(args.map(doubleDash), { from: 'user' })
    if (command.getOptionValue('version') === true) return { type: 'version' }
    return { type: 'run', ...(await readServerSetup(given, environment)) }
  } catch (error) {
    if (!(error instanceof CommanderError || error instanceof UsageError)) throw error
    if ('code' in error && error.code === 'commander.helpDisplayed') {
      const { examplesOf } = await import('../examples-help.ts')
      return { type: 'help', text: command.helpInformation() + examplesOf(command.name()) }
    }
    return { type: 'refused', message: error.message.replace(/^error: /, '') }
  }
}

/** Go's flag package treats `-name` as `--name`. */
function doubleDash(arg: string): string {
  return /^-[a-z]{2}/.test(arg) ? `-${arg}` : arg
}
