// The long actions. The server runs them, so that they do not depend on a page that stays open.
import type { ConsoleAction, ConsoleActionCalls } from '../../protocol/index.ts'
import { CallError, type ConsoleCallHandlers, type PreparedAction } from '../call.ts'
import { applyObjects } from '../kube/apply.ts'
import { drainNode, restoreObject } from '../kube/insight.ts'
import type { OpenConsoleSession } from '../session/console-sessions.ts'
import { rewindKeys } from '../store/past/index.ts'

const HANDLERS = new Map<string, (params: never, context: never) => unknown>([
  ['store.rewind', rewindKeys],
  ['kube.rewind', restoreObject],
  ['kube.drain', drainNode],
  ['kube.apply', applyObjects],
])

/** The handlers of the calls that manage actions. */
export const ACTION_CALL_HANDLERS: ConsoleCallHandlers<
  ConsoleActionCalls,
  { readonly session: OpenConsoleSession }
> = {
  async *'actions.start'({ type, params }, { session, clock }) {
    const prepare = HANDLERS.get(type)
    if (prepare === undefined) throw new CallError('invalid', 'there is no such action')
    const access = type.startsWith('store.') ? session.store : session.kube
    if (access === undefined) throw new CallError('forbidden', `this session may not start ${type}`)
    const prepared = prepare(params as never, { ...access, clock } as never) as PreparedAction<
      ConsoleAction['report']
    >
    yield session.actions.start(userOf(session), session.signal, type, prepared)
  },

  'actions.list': (_, { session, signal }) => session.actions.follow(userOf(session), signal),

  async *'actions.cancel'({ id }, { session }) {
    session.actions.cancel(userOf(session), id)
    yield null
  },

  async *'actions.dismiss'({ id }, { session }) {
    session.actions.dismiss(userOf(session), id)
    yield null
  },
}

/** A user of the store and one of Kubernetes may have the same name. */
function userOf({ via, user }: OpenConsoleSession): string {
  return `${via} ${user}`
}
