import { signal } from '@preact/signals'
import type { JsonObject } from '../../../../proto/index.ts'
import {
  requestOf,
  writeOnLatest,
  type ConsoleObjectWrite,
  type ObjectWriteApi,
  type ObjectWriteOutcome,
  warningsIn,
} from '../../../writes/index.ts'
import { CallError } from '../../connection/failure.ts'
import { kubeJson, kubeResponse } from '../../kube/api.ts'
import { moment } from '../../kube/scope.ts'

/** Counts this page's writes, for views that cannot watch. */
export const writeCount = signal(0)

/** Sends a write. Throws while the page shows the past. */
export async function send(
  write: ConsoleObjectWrite,
  isDryRun = false,
): Promise<Omit<ObjectWriteOutcome, 'before'>> {
  if (moment.peek() !== undefined) throw new Error('Nothing can be changed in a view of the past.')
  const { path, ...request } = requestOf(write, isDryRun)
  const response = await kubeResponse(path, request)
  if (!isDryRun) writeCount.value++
  const after = (await response.json()) as JsonObject
  return { after, warnings: warningsIn(response.headers.get('warning')) }
}

/** Asks the server what a write would do to the object as it is now. */
export function dryRun(write: ConsoleObjectWrite): Promise<ObjectWriteOutcome> {
  return writeOnLatest(writeApi(true), write)
}

/** Makes a write that the user has reviewed, unless it would now undo another change. */
export function commit(
  write: ConsoleObjectWrite,
  reviewed: ObjectWriteOutcome,
): Promise<ObjectWriteOutcome> {
  return writeOnLatest(writeApi(false), write, reviewed)
}

/** Whether a server-side apply was refused because other managers own its fields. */
export function isOwnershipConflict(error: unknown): boolean {
  if (!(error instanceof CallError)) return false
  return error.causes.some(({ reason }) => reason === 'FieldManagerConflict')
}

function writeApi(isDryRun: boolean): ObjectWriteApi {
  return {
    read: (path) =>
      kubeJson<JsonObject>(path).catch((error: unknown) => {
        if (error instanceof CallError && error.code === 'notFound') return undefined
        throw error
      }),
    send: (write) => send(write, isDryRun),
    isStale: (error) =>
      error instanceof CallError && error.status === 409 && !isOwnershipConflict(error),
  }
}
