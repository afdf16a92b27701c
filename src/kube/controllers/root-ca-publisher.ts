import type { JsonObject } from '../../proto/index.ts'
import { FRONT_PROXY, REMOTE } from '../api/request-headers.ts'
import { metadataOf, nameOf } from '../api/metadata.ts'
import { partOf, textIn } from '../api/json.ts'
import { ApiRefusal } from '../client/api-client.ts'
import { Informer, type InformerWorld } from '../client/informer.ts'
import { WorkQueue } from '../client/work-queue.ts'

/** The cluster's CA certificates, as PEM. */
export interface Authorities {
  /** Signs the certificates of the API server and its clients. */
  readonly clients: string
  /** Signs the certificate that the API server presents to extension API servers. */
  readonly frontProxy: string
}

/** An object that this controller keeps in place. */
interface Published {
  readonly kind: 'ConfigMap' | 'ServiceAccount'
  readonly name: string
  /** For a ConfigMap. */
  readonly data?: Readonly<Record<string, string>>
  /** The only namespace that gets the object; by default all do. */
  readonly namespace?: string
}

/**
 * Keeps the ServiceAccount `default` and the ConfigMap `kube-root-ca.crt` in every namespace, and
 * `extension-apiserver-authentication` in kube-system.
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
    publish(world, { kind: 'ServiceAccount', name: 'default' }),
    publish(world, { kind: 'ConfigMap', name: 'kube-root-ca.crt', data: { 'ca.crt': clients } }),
    publish(world, {
      kind: 'ConfigMap',
      name: 'extension-apiserver-authentication',
      data: { ...trust, ...Object.fromEntries(texts) },
      namespace: 'kube-system',
    }),
  ])
}

async function publish(world: InformerWorld, one: Published): Promise<void> {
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
  { kind, name, data }: Published,
  namespace: string,
): Promise<void> {
  const path = `/api/v1/namespaces/${namespace}/${pluralOf(kind)}`
  const content = data === undefined ? {} : { data }
  try {
    await api.call('POST', path, { kind, apiVersion: 'v1', metadata: { name }, ...content })
  } catch (error) {
    if (!(error instanceof ApiRefusal)) throw error
    // The namespace is deleted or terminating.
    if (error.code === 'NotFound' || error.code === 'Forbidden') return
    if (error.code !== 'AlreadyExists') throw error
    await api.call('PATCH', `${path}/${name}`, content, 'merge-patch+json')
  }
}

function pluralOf(kind: Published['kind']): string {
  return `${kind.toLowerCase()}s`
}
