import type { ConsoleInsightCalls, ConsoleKubeCalls } from '../protocol/index.ts'
import { ACTION_CALL_HANDLERS } from './actions/index.ts'
import { CallError, type ConsoleCallContext, type ConsoleCallHandlers } from './call.ts'
import type { ConsoleKubeAccess } from './kube/access.ts'
import { execInPod } from './kube/exec.ts'
import { INSIGHT_HANDLERS } from './kube/insight.ts'
import { streamKube } from './kube/stream.ts'
import type { OpenConsoleSession } from './session/console-sessions.ts'
import { storeHandlers } from './store/index.ts'

const KUBE_HANDLERS: ConsoleCallHandlers<
  ConsoleKubeCalls & ConsoleInsightCalls,
  ConsoleKubeAccess
> = {
  ...INSIGHT_HANDLERS,
  'kube.stream': streamKube,
  'kube.exec': execInPod,
}

type ConsoleCallHandler = (params: unknown, context: ConsoleCallContext) => AsyncIterable<unknown>

/** Starts a call. A handler gets only the access of its own group, which the session must have. */
export function dispatch(
  session: OpenConsoleSession,
  name: string,
  params: unknown,
  context: ConsoleCallContext,
): AsyncIterable<unknown> {
  const { store, kube, local } = session
  const start = (handlers: object | undefined, access: object | undefined, what: string) => {
    if (handlers === undefined || access === undefined) {
      throw new CallError('forbidden', `this session has no access to ${what}`)
    }
    const handler = Object.hasOwn(handlers, name)
      ? (Reflect.get(handlers, name) as ConsoleCallHandler)
      : undefined
    if (handler === undefined) throw new CallError('invalid', 'there is no such call')
    return handler(params, { ...access, ...context })
  }
  if (name.startsWith('actions.')) return start(ACTION_CALL_HANDLERS, { session }, 'actions')
  if (name.startsWith('kube.')) return start(KUBE_HANDLERS, kube, 'the Kubernetes API')
  if (name.startsWith('local.')) return start(local, {}, 'keelson up')
  return start(storeHandlers, store, 'the store')
}
