import { join } from 'node:path'
import { Command } from 'commander'
import { KeelsonError } from '../../base/index.ts'
import { askLines } from '../../rpc/json-socket/index.ts'
import { write } from '../printer.ts'
import { directory } from '../flags/read-argument.ts'

const DEBUG_SOCKET = 'debug.sock'

/** No member is running on the directory. */
export class NotRunningError extends KeelsonError<'notRunning'> {}

/** `keelson debug`: inspects a member. */
export function debugCommand(): Command {
  return new Command('debug')
    .description('inspect a member')
    .addCommand(
      lookCommand('log', 'the data directory of a member, running or not', stoppedLog).description(
        'print the committed entries of the raft log, one JSON line each',
      ),
    )
    .addCommand(
      lookCommand('heap', 'the data directory of a running member', noHeap).description(
        "print a heap snapshot (.heapsnapshot) for Chrome's tools; it contains secrets, " +
          'and the member pauses for about a second per 100 MB',
      ),
    )
}

/** A subcommand that prints the debug socket's reply to `name`, or `stopped` if no member runs. */
function lookCommand(
  name: string,
  where: string,
  stopped: (dataDir: string) => AsyncIterable<string>,
): Command {
  return new Command(name)
    .requiredOption('--data-dir <dir>', where, directory)
    .action(async ({ dataDir }: { dataDir: string }) => {
      const running = await askLines(join(dataDir, 'member', DEBUG_SOCKET), { command: name })
      for await (const line of running ?? stopped(dataDir)) await write(`${line}\n`)
    })
}

function noHeap(dataDir: string): never {
  throw new NotRunningError('notRunning', `no member runs on ${dataDir}: start it first`)
}

/** Imports the member here, because every command loads this file. */
async function* stoppedLog(dataDir: string): AsyncGenerator<string, void, void> {
  yield* (await import('../../store/process/stopped-log.ts')).stoppedLog(dataDir)
}
