import type { Resource } from '../../../kube/api/objects/resource.ts'
import { ROUTES } from '../../protocol/index.ts'
import { failureOf } from '../connection/failure.ts'
import { send } from '../connection/http.ts'
import { authorization, checkKubeLogin } from '../connection/session.ts'
import { open } from '../connection/socket.ts'
import { exactText, parseExact } from '../../../kube/api/numbers/exact-json.ts'

/** The parameters of a query. Those that are undefined or empty are left out. */
export type KubeQueryParams = Readonly<Record<string, string | number | boolean | undefined>>

/** What a path names below its resource. Without a namespace it names all of them. */
export interface KubePathTarget {
  readonly namespace?: string | undefined
  readonly name?: string | undefined
  readonly subresource?: string | undefined
}

/** A request to the Kubernetes API. A body that is not a string is sent as JSON. */
export interface ConsoleKubeRequest {
  readonly method?: string
  readonly body?: unknown
  readonly contentType?: string
  readonly accept?: string | undefined
  readonly signal?: AbortSignal | undefined
}

const JSON_TYPE = 'application/json'

/** The API path of a collection, an object or a subresource. */
export function pathOf(
  resource: Resource,
  target: KubePathTarget = {},
  query: KubeQueryParams = {},
): string {
  const { apiVersion, plural, isNamespaced } = resource
  const { namespace = '', name = '', subresource = '' } = target
  const scope = isNamespaced && namespace !== '' ? ['namespaces', namespace] : []
  const root = apiVersion.includes('/') ? 'apis' : 'api'
  const parts = [root, ...apiVersion.split('/'), ...scope, plural, name, subresource]
  const path = parts.filter((part) => part !== '').map(encodeURIComponent)
  return `/${path.join('/')}${queryText(query)}`
}

/** `?a=b&c=d`, or nothing. */
export function queryText(query: KubeQueryParams): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '')
  const text = new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString()
  return text === '' ? '' : `?${text}`
}

/** The field selector for one name. */
export function nameSelector(name: string): string {
  return `metadata.name=${name.replaceAll(/[\\,=]/g, '\\$&')}`
}

/** Sends a request as the signed-in user. Throws `CallError`. */
export function kubeResponse(path: string, request: ConsoleKubeRequest = {}): Promise<Response> {
  const { method = 'GET', body, contentType = JSON_TYPE, accept = JSON_TYPE, signal } = request
  const headers = { ...authorization(), accept }
  const init = { method, headers, signal: signal ?? null }
  const content = body !== undefined && {
    headers: { ...headers, 'content-type': contentType },
    body: typeof body === 'string' ? body : exactText(body),
  }
  return send(ROUTES.kube + path, { ...init, ...content }).catch((error: unknown) => {
    if (failureOf(error).code === 'unauthenticated') void checkKubeLogin()
    throw error
  })
}

/** Like {@link kubeResponse}, and parses the response. */
export async function kubeJson<Body>(path: string, request?: ConsoleKubeRequest): Promise<Body> {
  return parseExact(await (await kubeResponse(path, request)).text()) as Body
}

/** Passes on each complete line of a streamed response. Resolves at its end. */
export function kubeLines(
  path: string,
  onLine: (line: string) => void,
  { accept, signal }: Pick<ConsoleKubeRequest, 'accept' | 'signal'>,
): Promise<void> {
  let unfinished = ''
  const onText = (text: string): void => {
    const lines = (unfinished + text).split('\n')
    unfinished = lines.pop() ?? ''
    for (const line of lines) onLine(line)
  }
  return open('kube.stream', { path, accept }, onText, signal).ended
}
