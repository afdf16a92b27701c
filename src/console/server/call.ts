import { errorText, KeelsonError, type Clock } from '../../base/index.ts'
import { ClientError, isCompacted, PastError, type Client } from '../../client/index.ts'
import type {
  ConsoleActionParams,
  ConsoleActionReport,
  ConsoleActionType,
  ConsoleCallFailure,
  ConsoleHealthFinding,
} from '../protocol/index.ts'

/** What every handler gets besides its parameters. */
export interface ConsoleCallContext {
  /** Aborts when the page cancels the call, its socket closes, or its session ends. */
  readonly signal: AbortSignal
  readonly clock: Clock
  /** What the page sends during the call. */
  readonly inputs: AsyncIterable<unknown>
}

/** Resolves with what `keelson status` finds. */
export type HealthFindingsReader = (signal: AbortSignal) => Promise<readonly ConsoleHealthFinding[]>

/** The store, with the rights of one session. */
export interface ConsoleStoreAccess {
  readonly client: Client
  /** Another client, for a URL from the member list. The caller closes it. */
  readonly connectTo: (clientUrl: string) => Client
  /**
   * The body of a GET, such as of `/metrics`, with the session's TLS settings. `clientUrl` must
   * come from the store's member list or the client's endpoints, never from the page.
   */
  readonly get: (clientUrl: string, path: string, signal: AbortSignal) => Promise<string>
  /** Only the owner of a machine's console has it, since it reads that machine's files. */
  readonly readFaults?: HealthFindingsReader | undefined
}

/**
 * A handler for each call of a group. The next item is taken only when the socket has room. The
 * parameters come unchecked from the page; whatever a handler throws becomes the call's failure.
 */
export type ConsoleCallHandlers<Group, Access> = {
  readonly [Name in keyof Group]: Group[Name] extends { params: infer Params; item: infer Item }
    ? (params: Params, context: Access & ConsoleCallContext) => AsyncIterable<Item>
    : never
}

/** A long action whose parameters are checked, and that has not begun. */
export interface PreparedAction<Report> {
  readonly report: Report
  /**
   * After an abort it starts no further write, waits for those under way, reports them, and rejects
   * with the signal's reason. It resolves only if it has done everything.
   */
  readonly run: (tell: (report: Report) => void, signal: AbortSignal) => Promise<void>
}

/** Prepares an action. The parameters come unchecked from the page. */
export type ConsoleActionHandler<Type extends ConsoleActionType, Access> = (
  params: ConsoleActionParams<Type>,
  context: Access & { readonly clock: Clock },
) => PreparedAction<ConsoleActionReport<Type>>

/** Ends a call with this failure. */
export class CallError extends KeelsonError<ConsoleCallFailure['code']> {}

/** etcd's texts say nothing of what to do, and a refused watch has only them and no status. */
const REFUSALS: readonly (readonly [string, ConsoleCallFailure])[] = [
  [
    'authentication failed, invalid user ID or password',
    {
      code: 'unauthenticated',
      message: 'The store no longer accepts the password of this session.',
    },
  ],
  [
    'user name is empty',
    {
      code: 'forbidden',
      message: 'The store requires a login. Sign out, and sign in as a user of the store.',
    },
  ],
  [
    'etcdserver: permission denied',
    { code: 'forbidden', message: 'Your roles in the store do not allow this.' },
  ],
]

/** The failure that the page gets for a handler's error. */
export function failureOf(error: unknown): ConsoleCallFailure {
  const message = errorText(error)
  const refusal = error instanceof ClientError && REFUSALS.find(([text]) => message.includes(text))
  return refusal ? refusal[1] : { code: codeOf(error), message }
}

function codeOf(error: unknown): ConsoleCallFailure['code'] {
  if (error instanceof CallError) return error.code
  if (error instanceof TypeError || error instanceof RangeError) return 'invalid'
  if (error instanceof PastError) return error.code === 'notKept' ? 'expired' : 'invalid'
  if (!(error instanceof ClientError)) return 'unavailable'
  if (isCompacted(error)) return 'expired'
  if (error.code !== 'refused') return 'unavailable'
  if (error.status === 'NotFound') return 'notFound'
  const isDenied = error.status === 'PermissionDenied' || error.status === 'Unauthenticated'
  return isDenied ? 'forbidden' : 'invalid'
}

/** Whether a failure is about the session's user, and says nothing of the server's health. */
export function isDenial({ code }: ConsoleCallFailure): boolean {
  return code === 'forbidden' || code === 'unauthenticated'
}
