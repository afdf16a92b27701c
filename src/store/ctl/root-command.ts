import { GLOBAL_FLAGS } from './args/globals.ts'
import type { CtlCommand } from './command.ts'

/** The root of the command tree, without its subcommands. */
export const ROOT: CtlCommand = {
  name: 'keelson ctl',
  usage: '[command]',
  about: 'An etcdctl-compatible client for Keelson or any other etcd v3 server.',
  flags: GLOBAL_FLAGS,
  children: [],
}
