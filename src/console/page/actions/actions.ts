import { computed, effect, signal } from '@preact/signals'
import type { ConsoleAction, ConsoleActionParams, ConsoleActionType } from '../../protocol/index.ts'
import { session } from '../connection/session.ts'
import { call, connection, open } from '../connection/socket.ts'

const LOST = {
  code: 'unavailable',
  message:
    'The console no longer knows this action, perhaps after a restart. It may have come further.',
} as const

const listed = signal<readonly ConsoleAction[]>([])
/** Those that this browser last saw running, and that the server has forgotten. */
const lost = signal<readonly ConsoleAction[]>([])

/** The user's long actions, the oldest first. The server runs them, and keeps their results. */
export const actions = computed(() => [...lost.value, ...listed.value])

/** Changes when an action ends, for views that cannot watch what it has written. */
export const endedActions = computed(() =>
  actions.value
    .filter((one) => !isRunning(one))
    .map(({ id }) => id)
    .join(),
)

session.subscribe(() => (listed.value = lost.value = []))

effect(() => {
  if (session.value === undefined || connection.value !== 'open') return undefined
  const ending = new AbortController()
  // It ends only with the connection, and then begins again.
  open('actions.list', null, receive, ending.signal).ended.catch(() => undefined)
  return () => ending.abort()
})

/** Resolves with the action's id once it has begun. */
export function startAction<Type extends ConsoleActionType>(
  type: Type,
  params: ConsoleActionParams<Type>,
): Promise<string> {
  return call('actions.start', { type, params })
}

/** Removes the result of an action from the page. */
export async function dismissAction(id: string): Promise<void> {
  lost.value = lost.value.filter((one) => one.id !== id)
  remember()
  await call('actions.dismiss', { id })
}

/** Whether an action may still write. */
export function isRunning({ state }: ConsoleAction): boolean {
  return state === 'running' || state === 'cancelling'
}

/** The server keeps actions in memory, so only the browser knows of one that a restart cut off. */
function receive(all: readonly ConsoleAction[]): void {
  const remembered = JSON.parse(localStorage.getItem(storageKey()) ?? '[]') as ConsoleAction[]
  listed.value = all
  lost.value = remembered
    .filter(({ id }) => !all.some((one) => one.id === id))
    .map((one) => ({ ...one, state: 'failed', failure: LOST }))
  remember()
}

function remember(): void {
  const unsettled = [...lost.peek(), ...listed.peek().filter(isRunning)]
  if (unsettled.length === 0) localStorage.removeItem(storageKey())
  else localStorage.setItem(storageKey(), JSON.stringify(unsettled))
}

function storageKey(): string {
  return `keelson.actions.${session.peek()?.user}`
}
