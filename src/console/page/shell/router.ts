import { signal } from '@preact/signals'

/** The parameters of a view. Those that are undefined or empty are left out of its address. */
export type ConsoleRouteParams = Readonly<Record<string, string | undefined>>

/** The view that the address names, as `#/path?name=value`. */
export interface ConsoleRoute {
  readonly path: string
  readonly params: ConsoleRouteParams
}

/** The current route. */
export const route = signal(routeOf(location.hash))
addEventListener('hashchange', () => (route.value = routeOf(location.hash)))

/** The `href` of a view. */
export function linkTo(path: string, params: ConsoleRouteParams = {}): string {
  const given = Object.entries(params).flatMap(([name, value]) => (value ? [[name, value]] : []))
  return `#/${path}${given.length === 0 ? '' : '?'}${new URLSearchParams(given).toString()}`
}

/** Changes parameters of the current view, without a new entry in the browser's history. */
export function setParams(changes: ConsoleRouteParams): void {
  const { path, params } = route.peek()
  replaceRoute(linkTo(path, { ...params, ...changes }))
}

/** Opens a link in place of the current entry of the browser's history. */
export function replaceRoute(link: string): void {
  history.replaceState(null, '', link)
  route.value = routeOf(link)
}

function routeOf(hash: string): ConsoleRoute {
  const [, path = '', query = ''] = /^#\/([^?]*)\??(.*)$/s.exec(hash) ?? []
  return { path, params: Object.fromEntries(new URLSearchParams(query)) }
}
