/**
 * An etcdctl-compatible command line for Keelson or any other etcd v3 server.
 *
 * A command is a record (`command.ts`) whose action makes calls through a `Session` and prints a
 * `CtlResponseView`, which renders a response in each of etcdctl's output formats.
 *
 * - `args/`: flag and argument parsing, help and completion.
 * - `commands/`: the commands, including Keelson's own (`status`, `top`, `shell`, `migrate`).
 * - `hints/`: the cause of an error and the way out, which follow it on stderr.
 * - `past/`: `history`, `rewind` and `get --at`, which escape the keys and values that they show.
 * - `load/`: `limit`, and the tables of `top --clients` and `top --prefixes`.
 * - `output/`: views, tables, and Go's text and JSON formats.
 *
 * Stdout, exit codes and `Error:` lines match etcdctl 3.7 byte for byte, apart from times and IDs.
 * One exception: control characters in names, URLs and error messages are printed as escapes. Keys
 * and values are printed unchanged. Commands reach a running member only through the client.
 */
export { discover, readTls, toUrl } from './connection.ts'
export { textOf } from './output/go-text.ts'
export { processIo, type CtlIo } from './io.ts'
export { readLogin } from './command-context.ts'
export { runCtl, withCtlClient } from './run-ctl.ts'
export { reportJson, roleText } from './commands/status.ts'
