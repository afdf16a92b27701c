import { ApiError } from '../../api-error.ts'
import { checkNamespacePast } from '../../authz/namespace-past.ts'
import type { ApiVerbContext } from '../../context.ts'
import type { ApiResponse, StreamedBodySink } from '../../http/message.ts'
import { MEDIA_TYPES } from '../../http/negotiate.ts'
import { limitIn, selectionOf, type ApiResourceRequest } from '../../http/request.ts'
import { DEFINITIONS } from '../../served-kind-table.ts'
import type { StoredObject } from '../../storage/stored-object.ts'
import { storeApiError } from '../../store-errors.ts'
import { watchObjects } from './watch-objects.ts'
import { readWatchOptions, type ParsedWatchOptions } from './watch-options.ts'
import { frame, watchMediaType, watchSink } from './watch-response.ts'

const WATCH_MS = 1800_000

/** The response that streams a watch until it ends. Throws `ApiError` for invalid options. */
export function serveWatch(context: ApiVerbContext, call: ApiResourceRequest): ApiResponse {
  const { clock, registry, convert, main, kinds } = context
  const { kind, form, query } = call
  checkStreamable(call)
  const timeoutMs = limitIn(query, 'timeoutSeconds') * 1000 || WATCH_MS
  const options = readWatchOptions(query, selectionOf(call), timeoutMs)
  const inVersion = convert && ((objects: readonly StoredObject[]) => convert(objects, kind))
  const run = async (body: StreamedBodySink): Promise<void> => {
    const sink = watchSink(body, call, clock)
    let forget = (): void => {}
    // As upstream, a watch ends with its definition. It would otherwise prune by the old schema.
    const onClose = (end: () => void): void => {
      sink.onClose(end)
      if (!('definition' in kind)) return
      const check = (): void => {
        if (!kinds.isCurrent(kind)) end()
      }
      forget = main.registry.listen(DEFINITIONS + String(kind.definition), check)
      check()
    }
    try {
      // The revisions of another store say nothing about the time of a definition.
      if (registry === main.registry) checkResumable(options, kinds.definedAt(kind))
      if (!options.sendsState) await checkNamespacePast(context, call, 'watch', options.from ?? 0)
      await watchObjects(registry, clock, options, { ...sink, onClose }, inVersion)
    } catch (error) {
      const refusal = error instanceof ApiError ? error : storeApiError(error)
      if (refusal === undefined) throw error
      body.write(frame('ERROR', refusal.toStatus(), form))
    } finally {
      forget()
    }
  }
  const headers = { 'content-type': watchMediaType(form) }
  return { status: 200, headers, body: { type: 'stream', isLive: true, run } }
}

/** A client that has read objects under an earlier definition must list them again. */
function checkResumable({ from = 0, sendsState }: ParsedWatchOptions, definedAt: number): void {
  if (sendsState || from === 0 || from >= definedAt) return
  throw new ApiError('Expired', `too old resource version: ${from} (${definedAt})`)
}

/** YAML cannot be framed. A client that accepts anything else gets JSON. */
function checkStreamable({ form, request }: ApiResourceRequest): void {
  if (form.encoding !== 'yaml') return
  if (request.headers['accept']?.split(',').some((one) => !one.includes(MEDIA_TYPES.yaml))) return
  const types = [MEDIA_TYPES.json, MEDIA_TYPES.protobuf].map((one) => `${one};stream=watch`)
  const message = `only the following media types are accepted: ${types.join(', ')}`
  throw new ApiError('NotAcceptable', message)
}
