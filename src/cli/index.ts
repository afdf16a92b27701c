/**
 * cli: parses the command line, calls the folders before this one, and prints their results.
 *
 * - commands/: one file for each command.
 * - flags/: the flags that several commands share.
 * - move/: the subcommands of `keelson move`.
 * - member-thread/: the entry of an embedded member's thread.
 *
 * `run.ts` dispatches, and loads only the command that runs. No other folder imports this one.
 */
export { runKeelson } from './run.ts'
