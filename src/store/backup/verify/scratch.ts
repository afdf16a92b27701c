// The space into which backups are restored for a proof. It may be on the store's own disk.
import { mkdtemp, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { bytesText } from '../../../base/index.ts'
import { makeFolder, runProgram, removeFolders, roomForCopy } from '../../../os/index.ts'

const WATCH_MS = 100

/** For a command. `/tmp` is often in memory. */
export function defaultScratch(): string {
  return process.env['TMPDIR'] || '/var/tmp'
}

/**
 * Runs `work` in a new folder that only this user can enter, and deletes that. Rejects if `bytes`
 * do not fit, and ends the work if it turns out to need more than the disk can spare.
 */
export async function inScratch<Result>(
  { scratch, signal }: { readonly scratch: string; readonly signal: AbortSignal },
  bytes: number,
  work: (dir: string, signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  await makeFolder(scratch)
  const { bavail, blocks, bsize } = await statfs(scratch)
  const room = roomForCopy(bavail * bsize, blocks * bsize)
  const lack = (need: string): Error =>
    new Error(
      `the trial restore needs ${need} in ${scratch}, ` +
        `but only ${bytesText(room)} can be used there`,
    )
  if (bytes > room) throw lack(bytesText(bytes))
  const full = new AbortController()
  const watch = async (): Promise<void> => {
    if ((bavail - (await statfs(scratch)).bavail) * bsize > room) full.abort(lack('more room'))
  }
  const dir = await mkdtemp(join(scratch, 'keelson-verify-'))
  const timer = setInterval(() => void watch().catch(() => undefined), WATCH_MS)
  try {
    return await work(dir, AbortSignal.any([signal, full.signal]))
  } catch (error) {
    throw full.signal.aborted ? full.signal.reason : error
  } finally {
    clearInterval(timer)
    // Only root can empty a folder without the right to write it.
    if (process.getuid?.() !== 0) await runProgram(['chmod', '-R', 'u+rwX', dir])
    await removeFolders([dir])
  }
}
