import type { JsonObject } from '../../proto/index.ts'
import { FRONT_PROXY, REMOTE } from '../api/request-headers.ts'
import { metadataOf, nameOf } from '../api/metadata.ts'
import { partOf, textIn } from '../api/json.ts'
import { ApiRefusal } from '../client/api-client.ts'
import { Informer, type InformerWorld } from '../client/informer.ts'
import { WorkQueue } from '../client/work-queue.ts'

/** Who signs for whom, as PEM. */
export interface Authorities {
  /** For the API and its clients. */
  readonly clients: string
  /** For the API where it asks others in the name of its clients. */
  readonly frontProxy: string
}

/** An object that stands in each namespace. */
interface Furniture {
  readonly kind: 'ConfigMap' | 'ServiceAccount'
  readonly name: string
  /** Of a `ConfigMap`. */
  readonly data?: Readonly<Record<string, string>>
  /** The only namespace that has it; all have where it is not said. */
  readonly namespace?: string
}

/**
 * What pods find in their namespaces: who they are, and what they trust the API by. Servers that
 * serve a part of the API find the latter in one place.
 */
export async function runRootCaPublisher(
  world: InformerWorld,
  { clients, frontProxy }: Authorities,
): Promise<void> {
  const headers = {
    'requestheader-username-headers': [REMOTE.user],
    'requestheader-uid-headers': [REMOTE.uid],
    'requestheader-group-headers': [REMOTE.group],
    'requestheader-extra-headers-prefix': [REMOTE.extra],
    'requestheader-allowed-names': [FRONT_PROXY],
  }
  const texts = Object.entries(headers).map(([name, list]) => [name, JSON.stringify(list)])
  const trust = { 'client-ca-file': clients, 'requestheader-client-ca-file': frontProxy }
  await Promise.all([
    furnish(world, { kind: 'ServiceAccount', name: 'default' }),
    furnish(world, { kind: 'ConfigMap', name: 'kube-root-ca.crt', data: { 'ca.crt': clients } }),
    furnish(world, {
      kind: 'ConfigMap',
      name: 'extension-apiserver-authentication',
      data: { ...trust, ...Object.fromEntries(texts) },
      namespace: 'kube-system',
    }),
  ])
}

async function furnish(world: InformerWorld, one: Furniture): Promise<void> {
  const { kind, name, data = {}, namespace: only } = one
  const queue = new WorkQueue((namespace) => write(world, one, namespace), world)
  const onNamespace = (now: JsonObject | undefined, before: JsonObject | undefined): void => {
    if (now !== undefined && before === undefined) queue.add(nameOf(now))
  }
  const onObject = (now: JsonObject | undefined, before: JsonObject | undefined): void => {
    const known = partOf(now ?? {}, 'data')
    const isSame = Object.entries(data).every(([key, text]) => textIn(known, key) === text)
    if (now === undefined || !isSame)
      queue.add(textIn(metadataOf(now ?? before ?? {}), 'namespace'))
  }
  const named = (value: string): { query: Record<string, string> } => ({
    query: { fieldSelector: `metadata.name=${value}` },
  })
  const where = only === undefined ? {} : named(only)
  const plural = pluralOf(kind)
  const all = only === undefined ? `/api/v1/${plural}` : `/api/v1/namespaces/${only}/${plural}`
  await Promise.all([
    new Informer('/api/v1/namespaces', onNamespace, world, { metadataOnly: true, ...where }).run(),
    new Informer(all, onObject, world, named(name)).run(),
  ])
}

async function write(
  { api }: InformerWorld,
  { kind, name, data }: Furniture,
  namespace: string,
): Promise<void> {
  const place = `/api/v1/namespaces/${namespace}/${pluralOf(kind)}`
  const content = data === undefined ? {} : { data }
  try {
    await api.call('POST', place, { kind, apiVersion: 'v1', metadata: { name }, ...content })
  } catch (error) {
    if (!(error instanceof ApiRefusal)) throw error
    // The namespace has gone, or is about to.
    if (error.code === 'NotFound' || error.code === 'Forbidden') return
    if (error.code !== 'AlreadyExists') throw error
    await api.call('PATCH', `${place}/${name}`, content, 'merge-patch+json')
  }
}

function pluralOf(kind: Furniture['kind']): string {
  return `${kind.toLowerCase()}s`
}
