/**
 * ctl: etcdctl's command line, for Keelson and any other etcd v3 alike.
 *
 * A command is a record (`command.ts`): what it is called, what it takes, and a function that makes
 * calls and shows a `View`, which holds the answer in each of etcdctl's forms. Invariants owned:
 * what stands on stdout, the exit code and `Error:` on stderr are those of etcdctl 3.7, byte for
 * byte where no time and no id is in them; our own commands stand beside, never in place of one. It
 * must never know of a member's inside: all goes over the wire, by the client.
 */
export { discover, openConnection } from './connection.ts'
export { textOf } from './output/go-text.ts'
export { processIo, type Io } from './io.ts'
export { runCtl } from './run-ctl.ts'
export { roleText } from './commands/status.ts'
