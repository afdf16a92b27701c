import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { Command } from 'commander'
import { KeelsonError, SILENT_LOG, type Disk } from '../../base/index.ts'
import { askLines } from '../json-socket.ts'
import { write } from '../printer.ts'
import { directory } from '../flags/read-argument.ts'

const DEBUG_SOCKET = 'debug.sock'

/** The directory holds no Raft log. */
export class NoLogError extends KeelsonError<'noLog'> {}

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

/** The log of a stopped member. The store's lock keeps writers out. */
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
    // The log's commit index may lag behind the state, and every applied entry is committed.
    const committed = Math.max(readHardState(store, 'log').commit, await appliedIndex(disk))
    for await (const entry of readLog(store, 'log')) {
      if (entry.index <= committed) yield logLine(entry)
    }
  } finally {
    await store.close()
  }
}

/** The applied index of the member's current state; 0 without a state. */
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
