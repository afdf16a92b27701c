import { signal } from '@preact/signals'
import {
  ROUTES,
  SIGN_IN_FRAGMENT,
  type ConsoleCredentials,
  type ConsoleSessionInfo,
} from '../../protocol/index.ts'
import { failureOf } from './failure.ts'
import { send } from './http.ts'

const STORED = 'keelson.session'

/** The signed-in user. All tabs of this origin share the session. */
export const session = signal<ConsoleSessionInfo | undefined>()

/** Why the sign-in form is shown, if something went wrong. */
export const signInProblem = signal('')

/** Signs in by the link in the address bar, or else takes the stored session. */
export async function restoreSession(): Promise<void> {
  if (location.hash.startsWith(SIGN_IN_FRAGMENT)) {
    const code = location.hash.slice(SIGN_IN_FRAGMENT.length)
    location.replace('#/')
    await signIn({ type: 'link', code })
  }
  const stored = localStorage.getItem(STORED)
  if (stored !== null) session.value ??= JSON.parse(stored) as ConsoleSessionInfo
}

/** Sets `session`, or else `signInProblem`. */
export async function signIn(credentials: ConsoleCredentials): Promise<void> {
  try {
    const headers = { 'content-type': 'application/json' }
    const body = JSON.stringify(credentials)
    const text = await (await send(ROUTES.session, { method: 'POST', headers, body })).text()
    localStorage.setItem(STORED, text)
    signInProblem.value = ''
    session.value = JSON.parse(text) as ConsoleSessionInfo
  } catch (error) {
    signInProblem.value = failureOf(error).message
  }
}

/** Ends the session, on the server too if it answers. The sign-in form then shows `problem`. */
export async function signOut(problem = ''): Promise<void> {
  const ended = send(ROUTES.session, { method: 'DELETE', headers: authorization() })
  forgetSession(problem)
  await ended.catch(() => undefined)
}

/** Signs out if the API refuses the session itself. A pod behind its proxy may answer 401 too. */
export async function checkKubeLogin(): Promise<void> {
  const asked = session.peek()
  if (asked === undefined) return
  try {
    await send(`${ROUTES.kube}/api`, { headers: authorization() })
  } catch (error) {
    if (failureOf(error).code === 'unauthenticated' && session.peek() === asked) {
      await signOut('The session has ended, or its token has expired. Sign in again.')
    }
  }
}

/** Shows the sign-in form. */
export function forgetSession(problem: string): void {
  // Another tab may have stored a newer session.
  if (localStorage.getItem(STORED)?.includes(session.value?.token ?? '') === true)
    localStorage.removeItem(STORED)
  signInProblem.value ||= problem
  session.value = undefined
}

/** The header that identifies the session. */
export function authorization(): Record<string, string> {
  return { authorization: `Bearer ${session.peek()?.token ?? ''}` }
}
