import { parseDuration } from '../../../base/index.ts'
import type { ApiUser } from '../authn/user.ts'
import type { ApiKind, KindDiscoveryInfo } from '../../api/kinds.ts'
import { switchIn } from '../../api/objects/stream-options.ts'
import { objectPath } from '../storage/registry-path.ts'
import {
  parseFieldSelector,
  parseLabelSelector,
  SelectorError,
  type SelectorRequirement,
} from '../../api/selector.ts'
import { selectableField, unselectableText } from '../storage/selectable-fields.ts'
import type { ObjectSelection } from '../storage/selection.ts'
import { ApiError } from '../api-error.ts'
import { selectorFault } from '../validation/selector-faults.ts'
import type { RequestDeadline } from '../flow/request-deadline.ts'
import type { RequestWarningsAndAudit } from '../request-warnings-and-audit.ts'
import type { ApiRequest, RequestUrl } from './message.ts'
import type { NegotiatedFormat } from './negotiate.ts'
import type { FieldValidationMode } from '../verbs/read-object.ts'
import type { RequestPathTarget } from './request-path.ts'

/** A request for objects of a served kind. */
export interface ApiResourceRequest {
  readonly kind: ApiKind
  /** The storage version of the kind. */
  readonly storedAs: ApiKind
  /** The key prefix of all objects of the kind. */
  readonly home: string
  readonly target: RequestPathTarget
  readonly query: URLSearchParams
  readonly form: NegotiatedFormat
  readonly request: ApiRequest
  readonly deadline: RequestDeadline
  readonly user: ApiUser
  readonly notes: RequestWarningsAndAudit
  /** Reads the whole body, once. Rejects with `ApiError`. */
  readonly body: () => Promise<Buffer>
}

type ObjectSelectionRequest = Pick<ApiResourceRequest, 'home' | 'target' | 'query'> & {
  readonly kind: KindDiscoveryInfo & Pick<ApiKind, 'filled'>
}

const TIMEOUT_MS_MAX = 60_000

/** The request's `timeout`, limited to Kubernetes' default of one minute. Throws `ApiError`. */
export function timeoutIn(query: URLSearchParams): number {
  const text = query.get('timeout') || '0'
  const asked = parseDuration(text)
  if (asked !== undefined) return Math.min(asked || Infinity, TIMEOUT_MS_MAX)
  const why = `time: invalid duration "${text}"`
  throw new ApiError('BadRequest', `invalid timeout specified in the request URL - ${why}`)
}

/** The storage path of a call's object. */
export function pathOf({ home, target }: ApiResourceRequest, name = target.name): string {
  return home + objectPath(target.namespace, name)
}

/** The objects that a list, watch or deletecollection selects. Throws `ApiError`. */
export function selectionOf({
  home,
  kind,
  target,
  query,
}: ObjectSelectionRequest): ObjectSelection {
  const { namespace } = target
  const place = namespace === '' ? home : `${home}${namespace}/`
  try {
    const asked = parseFieldSelector(query.get('fieldSelector') ?? '')
    const fields = asked.map((one) => ({ ...one, key: whereStored(kind, one.key) }))
    const labels = parseLabelSelector(query.get('labelSelector') ?? '')
    const name = target.name || nameIn(fields)
    const { filled } = kind
    if (name === '') return { prefix: place, labels, fields, filled }
    // If only one object can have the name, the prefix narrows the scan to it.
    const isOne = namespace !== '' || !kind.isNamespaced
    const named = { key: 'metadata.name', operator: 'in', values: [name] } as const
    return { prefix: isOne ? place + name : place, labels, fields: [named, ...fields], filled }
  } catch (error) {
    if (!(error instanceof SelectorError)) throw error
    const inLabels = selectorFault(query.get('labelSelector') ?? '')
    throw new ApiError('BadRequest', inLabels ?? error.message)
  }
}

/** Throws `ApiError`. */
function whereStored(kind: KindDiscoveryInfo, field: string): string {
  const stored = selectableField(kind, field)
  if (stored !== undefined) return stored
  throw new ApiError('BadRequest', unselectableText(kind, field))
}

function nameIn(fields: readonly SelectorRequirement[]): string {
  const named = fields.find(({ key, operator }) => key === 'metadata.name' && operator === 'in')
  return named?.values[0] ?? ''
}

/** The field manager: the `fieldManager` parameter, or else the program in `User-Agent`. */
export function managerOf({ query, request }: ApiResourceRequest): string {
  const named = query.get('fieldManager')
  if (named !== null && named !== '') return named
  const program = request.headers['user-agent']?.split('/', 1)[0]?.slice(0, 128) ?? ''
  return program === '' ? 'unknown' : program
}

/** How the request wants unknown and duplicate fields handled. */
export function validationOf({ query }: ApiResourceRequest): FieldValidationMode {
  const asked = query.get('fieldValidation')
  return asked === 'Ignore' || asked === 'Strict' ? asked : 'Warn'
}

/** Whether the request is a dry run. */
export function isDryRun({ query }: ApiResourceRequest): boolean {
  return query.getAll('dryRun').includes('All')
}

const SWITCHES = ['allowWatchBookmarks', 'force', 'orphanDependents', 'sendInitialEvents', 'watch']

/** The query, with boolean parameters normalized. The Python client sends `True`. */
export function queryOf({ search }: RequestUrl): URLSearchParams {
  const query = new URLSearchParams(search)
  if (search === '') return query
  for (const name of SWITCHES) {
    if (query.has(name)) query.set(name, String(switchIn(query, name)))
  }
  return query
}

/** An integer parameter; 0, which means no limit, if absent or negative. Throws `ApiError`. */
export function limitIn(query: URLSearchParams, name: string): number {
  const text = query.get(name) ?? ''
  if (Number.isSafeInteger(Number(text))) return Math.max(Number(text), 0)
  throw new ApiError('BadRequest', `${name}: invalid value "${text}": must be a whole number`)
}
