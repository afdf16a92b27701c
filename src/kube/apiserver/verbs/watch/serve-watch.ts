import { ApiError } from '../../api-error.ts'
import type { ApiContext } from '../../context.ts'
import type { ApiResponse, BodySink } from '../../http/message.ts'
import { limitIn, selectionOf, type Call } from '../../http/request.ts'
import type { StoredObject } from '../../storage/stored-object.ts'
import { storeApiError } from '../../store-errors.ts'
import { watchObjects } from './watch-objects.ts'
import { readWatchOptions } from './watch-options.ts'
import { frame, watchMediaType, watchSink } from './watch-response.ts'

const WATCH_MS = 1800_000

/** The response that streams a watch until it ends. Throws `ApiError` for invalid options. */
export function serveWatch({ clock, registry, convert }: ApiContext, call: Call): ApiResponse {
  const { kind, form, query } = call
  const timeoutMs = limitIn(query, 'timeoutSeconds') * 1000 || WATCH_MS
  const options = readWatchOptions(query, selectionOf(call), timeoutMs)
  const inVersion = convert && ((objects: readonly StoredObject[]) => convert(objects, kind))
  const run = async (body: BodySink): Promise<void> => {
    try {
      await watchObjects(registry, clock, options, watchSink(body, call, clock), inVersion)
    } catch (error) {
      const refusal = error instanceof ApiError ? error : storeApiError(error)
      if (refusal === undefined) throw error
      body.write(frame('ERROR', refusal.toStatus(), form))
    }
  }
  const headers = { 'content-type': watchMediaType(form) }
  return { status: 200, headers, body: { type: 'stream', isLive: true, run } }
}
