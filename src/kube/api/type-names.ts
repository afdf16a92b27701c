/** What OpenAPI puts before the packages of each source of types. */
const SOURCES = [
  ['meta.', 'io.k8s.apimachinery.pkg.apis.meta.'],
  ['apiextensions.', 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.'],
  ['apiregistration.', 'io.k8s.kube-aggregator.pkg.apis.apiregistration.'],
  ['', 'io.k8s.api.'],
] as const

/** `core.v1.Pod` for `io.k8s.api.core.v1.Pod`; a name of no package stays as it is. */
export function shortName(name: string): string {
  const source = SOURCES.find(([, prefix]) => name.startsWith(prefix))
  return source === undefined ? name : source[0] + name.slice(source[1].length)
}

/** What stands before the whole short name, by the first word of that. */
const HOMES: ReadonlyMap<string, string> = new Map(
  SOURCES.map(([start, whole]) => [
    start.slice(0, -1),
    whole.slice(0, whole.length - start.length),
  ]),
)
const USUAL_HOME = HOMES.get('') ?? ''

/**
 * The name by which OpenAPI and managed schemas know a type. Documents ask for it at each field: to
 * go through the sources each time was a quarter of their cost.
 */
export function openApiName(short: string): string {
  return (HOMES.get(short.slice(0, short.indexOf('.'))) ?? USUAL_HOME) + short
}

/** `core.v1` of `core.v1.Pod`; empty for a scalar. */
export function packageOf(short: string): string {
  return short.slice(0, Math.max(0, short.lastIndexOf('.')))
}
