import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { Command } from 'commander'
import { KeelsonError, SILENT_LOG, type Disk } from '../../base/index.ts'
import { askLines } from '../json-socket.ts'
import { write } from '../printer.ts'
import { directory } from '../flags/read-argument.ts'

const DEBUG_SOCKET = 'debug.sock'

/** There is no member's log. */
export class NoLogError extends KeelsonError<'noLog'> {}

/** There is no member that runs. */
export class NotRunningError extends KeelsonError<'notRunning'> {}

/** `keelson debug`: looks into a member. */
export function debugCommand(): Command {
  return new Command('debug')
    .description('look into a member')
    .addCommand(
      lookCommand('log', 'the data directory of a member, running or not', stoppedLog).description(
        'print the committed entries of the raft log, a line of JSON each',
      ),
    )
    .addCommand(
      lookCommand('heap', 'the data directory of a running member', noHeap).description(
        "print all that lives in a member's memory, secrets too, for Chrome's tools " +
          '(.heapsnapshot); it stands still meanwhile, a second for each 100 MB or so',
      ),
    )
}

/**
 * Prints what a member's debug socket says to `name`; `stopped` speaks for one that does not run.
 */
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

/** Lines from a log that nobody writes: its lock sees to that. */
async function* stoppedLog(dataDir: string): AsyncGenerator<string, void, void> {
  const folder = join(dataDir, 'member')
  await access(join(folder, 'log')).catch((cause: unknown) => {
    const text = `${dataDir} holds no member's log: give a member's --data-dir`
    throw new NoLogError('noLog', text, { cause })
  })
  // Loaded here, since no other command needs them.
  const { createLevelDisk, logLine } = await import('../../member/index.ts')
  const { readHardState, readLog } = await import('../../raft/log/index.ts')
  const disk = createLevelDisk(folder, SILENT_LOG)
  const store = await disk.open('log')
  try {
    // The log may be told of a commit later than the state is: what is applied was committed.
    const committed = Math.max(readHardState(store, 'log').commit, await appliedIndex(disk))
    for await (const entry of readLog(store, 'log')) {
      if (entry.index <= committed) yield logLine(entry)
    }
  } finally {
    await store.close()
  }
}

/** How far the state that the member would start with has come; 0 without one. */
async function appliedIndex(disk: Disk): Promise<number> {
  const { readStateMeta } = await import('../../state/apply/index.ts')
  const { openStateStore, readCurrent } = await import('../../member/index.ts')
  const { path } = await readCurrent(disk)
  if (!(await disk.exists(path))) return 0
  const store = await openStateStore(disk, path)
  try {
    return readStateMeta((key) => store.get(key)).index
  } finally {
    await store.close()
  }
}
