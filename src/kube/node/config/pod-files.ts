import { constants } from 'node:fs'
import { mkdir, open, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Container } from '../../api/generated/core.ts'
import type { ContainerStatus } from '../cri/generated/messages.ts'
import { tailLog } from '../streams/log-file.ts'

const { O_CREAT, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY } = constants

const FILE_ANNOTATION = 'keelson.io/termination-message-file'
const POLICY_ANNOTATION = 'io.kubernetes.container.terminationMessagePolicy'
const MESSAGE_BYTES_MAX = 4096
const LOG_TAIL = { lines: 80, bytes: 2048 }
/** A pod's status shows the messages of a container's last two runs. */
const MESSAGE_FILES_KEPT = 3

/** Writes a pod's hosts file, and resolves with its path. */
export async function writeHostsFile(podDir: string, text: string): Promise<string> {
  const path = join(podDir, 'etc-hosts')
  await overwrite(path, text, 0o644)
  return path
}

/** Makes the empty file for a run's termination message, which any user can write. */
export async function createMessageFile(
  podDir: string,
  container: string,
  attempt: number,
): Promise<string> {
  const pathOf = (run: number): string => join(podDir, 'containers', container, `${run}`)
  await overwrite(pathOf(attempt), '', 0o666)
  await rm(pathOf(attempt - MESSAGE_FILES_KEPT), { force: true })
  return pathOf(attempt)
}

/** The annotations from which any later agent finds a run's termination message. */
export function messageAnnotations(container: Container, path: string): Record<string, string> {
  return { [FILE_ANNOTATION]: path, [POLICY_ANNOTATION]: container.terminationMessagePolicy }
}

/** What an exited container left in its message file or, by its policy, in its log. */
export async function terminationMessage(status: ContainerStatus): Promise<string | undefined> {
  const { annotations = {}, exitCode = 0, logPath } = status
  const path = annotations[FILE_ANNOTATION]
  const message = path === undefined ? '' : await readMessageFile(path)
  if (message !== '') return message
  const usesLog = annotations[POLICY_ANNOTATION] === 'FallbackToLogsOnError' && exitCode !== 0
  if (!usesLog || !logPath) return undefined
  return (await tailLog(logPath, LOG_TAIL).catch(() => '')) || undefined
}

/** The end of the file. Empty unless the path is a regular file. */
async function readMessageFile(path: string): Promise<string> {
  const file = await open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK).catch(() => undefined)
  if (file === undefined) return ''
  try {
    const stats = await file.stat()
    if (!stats.isFile() || stats.size === 0) return ''
    const length = Math.min(stats.size, MESSAGE_BYTES_MAX)
    const read = await file.read(Buffer.alloc(length), 0, length, stats.size - length)
    return read.buffer.toString('utf8', 0, read.bytesRead)
  } finally {
    await file.close()
  }
}

/** Running containers have the file mounted, so it keeps its inode and is never seen empty. */
async function overwrite(path: string, text: string, mode: number): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o750 })
  await using file = await open(path, O_WRONLY | O_CREAT | O_NOFOLLOW)
  await file.writeFile(text)
  await file.truncate(Buffer.byteLength(text))
  await file.chmod(mode)
}
