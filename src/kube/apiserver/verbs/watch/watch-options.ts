import type { Selection } from '../../storage/selection.ts'
import { ApiError } from '../../api-error.ts'
import { readVersion } from '../list-objects.ts'

/** What a watch asks for. */
export interface WatchOptions {
  readonly selection: Selection
  /** Undefined: from what is the latest now. */
  readonly from: number | undefined
  /** First all that is there, and then what changes. */
  readonly sendsState: boolean
  /** A mark says where that ends. */
  readonly marksState: boolean
  readonly wantsBookmarks: boolean
  readonly timeoutMs: number
}

/** Throws `ApiError` for what contradicts itself. */
export function readWatchOptions(
  query: URLSearchParams,
  selection: Selection,
  timeoutMs: number,
): WatchOptions {
  const text = query.get('resourceVersion') ?? ''
  const match = query.get('resourceVersionMatch') ?? ''
  const initial = query.get('sendInitialEvents') ?? ''
  const wantsBookmarks = query.get('allowWatchBookmarks') === 'true'
  const forbidden = (field: string, why: string): ApiError =>
    new ApiError('Invalid', `ListOptions.meta.k8s.io "" is invalid: ${field}: Forbidden: ${why}`)
  if (initial === '' && match !== '') {
    const why = 'resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided'
    throw forbidden('resourceVersionMatch', why)
  }
  if (initial !== '' && match !== 'NotOlderThan') {
    const why = 'sendInitialEvents requires setting resourceVersionMatch to NotOlderThan'
    throw forbidden('sendInitialEvents', why)
  }
  const from = text === '' ? undefined : readVersion(text)
  // Who names no version wants what is there too, unless he says that he does not.
  const sendsState = initial === 'true' || (initial === '' && (from ?? 0) === 0)
  const marksState = initial === 'true' && wantsBookmarks
  return { selection, from, sendsState, marksState, wantsBookmarks, timeoutMs }
}
