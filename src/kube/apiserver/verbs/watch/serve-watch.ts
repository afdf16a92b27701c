import type { ServerResponse } from 'node:http'
import type { StoredObject } from '../../storage/stored-object.ts'
import { ApiError } from '../../api-error.ts'
import { numberIn, selectionOf, type Call } from '../../http/request.ts'
import { storeApiError } from '../../store-errors.ts'
import { frame, watchMediaType, watchSink } from './watch-response.ts'
import { readWatchOptions } from './watch-options.ts'
import { watchObjects } from './watch-objects.ts'
import { WatchStream } from './watch-stream.ts'
import type { ApiContext } from '../../context.ts'

const WATCH_MS = 1800_000

export function isWatch(method: string, query: URLSearchParams): boolean {
  return method === 'GET' && query.get('watch') === 'true'
}

/** Streams a watch until it ends. Throws `ApiError` for invalid options. */
export async function serveWatch(
  { clock, registry, convert }: ApiContext,
  call: Call,
  response: ServerResponse,
): Promise<void> {
  const { kind, form, query } = call
  const timeoutMs = numberIn(query, 'timeoutSeconds', 0) * 1000 || WATCH_MS
  const options = readWatchOptions(query, selectionOf(call), timeoutMs)
  const inVersion = convert && ((objects: readonly StoredObject[]) => convert(objects, kind))
  const stream = new WatchStream(response, watchMediaType(form))
  const sink = watchSink(stream, kind, form, clock)
  try {
    await watchObjects(registry, clock, options, sink, inVersion)
  } catch (error) {
    const refusal = error instanceof ApiError ? error : storeApiError(error)
    if (refusal === undefined) throw error
    stream.write(frame('ERROR', refusal.toStatus(), form))
  } finally {
    stream.end()
  }
}
