import { openPlace, readPassword } from '../archive/index.ts'
import { ChangeArchive } from '../changes/index.ts'
import { assert } from '../../../base/index.ts'
import { dropOomProtection, serveParent } from '../../../os/index.ts'
import type { ChangesProcessCalls } from './changes-process.ts'

/**
 * The child of `ChangesProcess`. It keeps its priority, since a busy store has the most to lose.
 */
export function runChangesChild(): Promise<never> {
  dropOomProtection('self')
  // Ctrl-C and systemd signal the parent too, which then has its last changes to save.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => {})
  let archive: ChangeArchive | undefined
  const opened = (): ChangeArchive => {
    assert(archive !== undefined, 'the parent names the place first')
    return archive
  }
  const calls: ChangesProcessCalls = {
    open: ({ location, passwordFile }) => {
      const password = async (): Promise<string | undefined> =>
        passwordFile === '' ? undefined : readPassword(passwordFile)
      archive = new ChangeArchive(openPlace(location, process.env), password)
    },
    findTail: (now) => opened().findTail(now),
    begin: (origin) => opened().begin(origin),
    writeHead: (head) => opened().writeHead(head),
    append: (extension) => opened().append(extension),
  }
  const die = (): void => void process.kill(process.pid, 'SIGKILL')
  return serveParent(calls, { onStop: die, onOrphaned: die })
}
