import { watch } from 'node:fs'
import { dirname } from 'node:path'
import { sleep, type Clock } from '../../../base/index.ts'
import type { CriLogEntry } from './log-file.ts'
import type { RotatingLogReader } from './rotating-log-reader.ts'

/** A runtime may report a container's exit just before it has written the last lines. */
const LAST_LINES_MS = 50

/** The run whose log is followed. The signal aborts when the client has gone. */
export interface FollowedContainerLog {
  readonly path: string
  /** Settles when the run has ended. */
  readonly ended: Promise<void>
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** The entries of a log as they are written, until its run ends or the client goes. */
export async function* followLog(
  log: RotatingLogReader,
  { path, ended, clock, signal }: FollowedContainerLog,
): AsyncGenerator<readonly CriLogEntry[], void, void> {
  let changed = Promise.withResolvers<void>()
  let isOver = false
  const finish = (): void => {
    isOver = true
    changed.resolve()
  }
  // The directory is watched, because rotation replaces the file.
  const watcher = watch(dirname(path), { signal }, () => changed.resolve())
  watcher.on('error', finish).on('close', finish)
  void ended.then(finish, finish)
  try {
    for (;;) {
      changed = Promise.withResolvers()
      yield* log.read()
      if (isOver) break
      await changed.promise
    }
    await sleep(clock, LAST_LINES_MS, signal)
    yield* log.read()
  } finally {
    watcher.close()
  }
}
