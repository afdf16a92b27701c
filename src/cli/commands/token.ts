import { Command, InvalidArgumentError } from 'commander'
import { printable } from '../../base/index.ts'
import { show, type OutputFormatFlag } from '../printer.ts'
import { duration, httpsUrl } from '../flags/read-argument.ts'
import { withMachineTarget } from '../flags/cluster.ts'
import type { MachineCommandTarget } from '../../machines/find-cluster/machine.ts'
import type * as Tokens from '../../machines/init-and-join/tokens.ts'

/** `keelson token`: the bootstrap tokens with which machines join. */
export function tokenCommand(): Command {
  const create = subcommand('create', 'create a token, and print the command that joins a machine')
    .option(
      '--ttl <duration>',
      'time until the token expires; 0 means never (default: 24h, or 2h with --control-plane)',
      ttl,
    )
    .option('--control-plane', 'let the machine become a member and an API server too')
    .option('--node-name <name>', 'admit only the node of this name (default: any free name)', node)
    .option(
      '--server <url>',
      "the API server's URL in the join command (default: the kubeconfig's server)",
      httpsUrl,
    )
    .option('--description <text>', 'a note for keelson token list')
    .action((_: object, command: Command) => createToken(command.optsWithGlobals()))
  const list = subcommand('list', 'list the valid tokens, without their secrets', {
    writes: false,
  }).action((_: object, command: Command) => listTokens(command.optsWithGlobals()))
  const remove = subcommand(
    'remove',
    'remove tokens; machines that have already joined are not affected',
  )
    .argument('<id...>', 'a token, or its first six characters')
    .action(async (ids: readonly string[], _: object, command: Command) => {
      await deleteTokens(ids, command.optsWithGlobals())
    })
  return new Command('token')
    .description('create, list and remove the tokens with which machines join')
    .addCommand(create)
    .addCommand(list)
    .addCommand(remove)
}

async function createToken(flags: Tokens.TokenCreateFlags & OutputFormatFlag): Promise<void> {
  const json = await (await load()).createToken(flags)
  await show({ json, head: ['command'], rows: [[json.command]] }, flags.output)
}

async function listTokens(flags: MachineCommandTarget & OutputFormatFlag): Promise<void> {
  const tokens = await (await load()).listTokens(flags)
  const rows = tokens.map(({ id, expires, controlPlane, nodeName, description }) => {
    const role = controlPlane ? 'control-plane' : nodeName ? `node ${nodeName}` : 'node'
    return [id, expires ?? 'never', printable(role), printable(description)]
  })
  const head = ['id', 'expires', 'joins as', 'description']
  await show({ json: { tokens }, head, rows, ifEmpty: 'there are no tokens' }, flags.output)
}

async function deleteTokens(
  ids: readonly string[],
  flags: MachineCommandTarget & OutputFormatFlag,
): Promise<void> {
  const { deleted, missing } = await (await load()).deleteTokens(ids, flags)
  const rows = deleted.map((id) => [`deleted the token ${id}`])
  await show({ json: { deleted }, head: ['done'], rows }, flags.output)
  if (missing.length > 0) throw new Error(`there is no token ${missing.join(', ')}`)
}

function subcommand(name: string, description: string, purpose = { writes: true }): Command {
  return withMachineTarget(new Command(name).description(description), purpose)
}

/** Imported late, because every command loads this file. */
function load(): Promise<typeof Tokens> {
  return import('../../machines/init-and-join/tokens.ts')
}

function node(text: string): string {
  if (/^[a-z0-9]([-.a-z0-9]{0,200}[a-z0-9])?$/.test(text)) return text
  throw new InvalidArgumentError('want a DNS name in lower case')
}

function ttl(text: string): number {
  const ms = duration(text)
  if (ms === 0 || ms >= 1000) return ms
  throw new InvalidArgumentError('want 0, or a duration of at least 1s')
}
