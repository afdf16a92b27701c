// The API serves the past of a custom kind only while its definition exists.
import { sleep, type Clock } from '../../../base/index.ts'
import { CustomResourceDefinition } from '../../api/generated/apiextensions.ts'
import { isDeleting, type Resource } from '../../api/objects/resource.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import type { UserNamedObject } from '../../client/target.ts'
import { ApiHistorySource, ignoring, NoPastError } from './api-history-source.ts'
import { isDeclared, typeOf } from './declared.ts'
import { pairsOf, type RewindSources } from './gather.ts'
import type { RewindNote, RewindWrite } from './step.ts'

const ATTEMPTS_MAX = 50
const RETRY_MS = 200

/** Names the kinds that a namespace may have had at a revision, and that are gone. */
export async function goneKindNotes(
  sources: RewindSources,
  namespace: string,
  revision: number,
): Promise<readonly RewindNote[]> {
  const pairs = await pairsOf(sources, CustomResourceDefinition, {}, revision).catch(
    (error: unknown) => (error instanceof NoPastError ? [] : ignoring(403)(error)),
  )
  if (pairs === undefined) {
    const text =
      'any custom kind that was deleted since: ' +
      'you lack permission to list CustomResourceDefinitions'
    return [{ type: 'left', text }]
  }
  const notes: RewindNote[] = []
  for (const { name, past } of pairs.filter(({ live }) => live === undefined)) {
    const resource = resourceOf(past as CustomResourceDefinition)
    if (!resource.isNamespaced) continue
    // Only a backup can tell whether there were any.
    const list = await sources.past.list(resource, { namespace }, revision).catch(() => undefined)
    if (list?.items.length === 0) continue
    const text =
      `any ${name}: the kind is gone; rewind crd/${name} first, ` +
      'and then run this command again'
    notes.push({ type: 'left', text, isGap: true })
  }
  return notes
}

/** Says that a definition comes back empty. */
export function definitionNotes(steps: readonly RewindWrite[]): readonly RewindNote[] {
  return steps.filter(restoresDefinition).map(({ name }) => ({
    type: 'left',
    text: `the objects of ${name}: rewind them or their namespaces once the kind is back`,
  }))
}

/** The objects that a definition had, once these steps have brought it back. */
export async function objectsLeftBehind(
  { client, clock }: { readonly client: KubeClient; readonly clock: Clock },
  steps: readonly RewindWrite[],
  revision: number,
): Promise<readonly UserNamedObject[]> {
  const wanted = steps.find(restoresDefinition)?.wanted
  if (wanted === undefined) return []
  const resource = resourceOf(wanted as unknown as CustomResourceDefinition)
  const past = await ApiHistorySource.open(client)
  for (let attempt = 1; ; attempt++) {
    try {
      const { items = [] } = (await past.list(resource, {}, revision)) ?? {}
      return items
        .filter((one) => isDeclared(one) && !isDeleting(one))
        .map(({ metadata: { namespace, name } }) => ({ resource, namespace, name }))
    } catch (error) {
      // The kind is served a moment after the write.
      if (attempt === ATTEMPTS_MAX) throw error
      ignoring(404)(error)
      await sleep(clock, RETRY_MS)
    }
  }
}

function resourceOf({ spec }: CustomResourceDefinition): Resource {
  const served = spec.versions.filter((one) => one.served)
  const version = served.find(({ storage }) => storage) ?? served[0]
  return {
    apiVersion: `${spec.group}/${version?.name}`,
    kind: spec.names.kind,
    plural: spec.names.plural,
    isNamespaced: spec.scope === 'Namespaced',
  }
}

function restoresDefinition({ resource, live }: RewindWrite): boolean {
  return live === undefined && typeOf(resource) === typeOf(CustomResourceDefinition)
}
