import { UsageError } from '../../../base/index.ts'
import { discoverResources, groupResource } from '../../client/discovery.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import { kindNamed, targetIn } from '../../client/target.ts'
import { parseDestination } from './connection/destination.ts'
import {
  explain,
  explainConnection,
  explainEntrance,
  survey,
  type WhyExplainOptions,
} from './explain.ts'
import type { WhyReport } from './report.ts'

/** The arguments of `keelson why`. */
export interface WhyQuestion {
  /** As after `kubectl get`: nothing, kinds, a kind with names, or several `KIND/NAME`. */
  readonly words: readonly string[]
  readonly namespace: string
  readonly allNamespaces?: boolean | undefined
  readonly from?: string | undefined
  readonly to?: string | undefined
}

/** Answers a question in the user's words. Rejects with `UsageError` or `WhyError`. */
export async function ask(
  client: KubeClient,
  question: WhyQuestion,
  options: WhyExplainOptions,
): Promise<WhyReport> {
  const { words, namespace, allNamespaces, from, to } = question
  if (from !== undefined && to !== undefined) {
    const [, kind = 'host', name] = /^(?:([^/]+)\/)?([^/]+)$/.exec(from) ?? []
    if (name === undefined)
      throw new UsageError(`--from must be KIND/NAME or a host name, not "${from}"`)
    const end = parseDestination(to, namespace)
    return explainConnection(client, { kind, namespace, name }, end, options)
  }
  if (to !== undefined)
    return explainEntrance(client, parseDestination(to, namespace), namespace, options)
  const scope = { namespace: allNamespaces ? undefined : namespace }
  const [first = 'all', ...names] = words
  if (first === 'all' && names.length === 0) return survey(client, scope, options)
  const served = await discoverResources(client.api)
  if (names.length === 0 && !first.includes('/')) {
    const kinds = first.split(',').map((word) => kindNamed(served, word))
    return survey(client, { ...scope, kinds }, options)
  }
  if (allNamespaces)
    throw new UsageError('-A cannot be combined with the name of an object; use -n NAMESPACE')
  const texts = first.includes('/')
    ? words
    : first.split(',').flatMap((kind) => names.map((name) => `${kind}/${name}`))
  const targets = texts.map((text) => targetIn(served, text, namespace))
  const [only] = targets
  if (only === undefined || targets.length > 1) return survey(client, { targets }, options)
  const report = await explain(client, only, options)
  const looksInside = groupResource(only.resource) === 'namespaces.' && report.verdict !== 'finding'
  return looksInside ? survey(client, { namespace: only.name }, options) : report
}
