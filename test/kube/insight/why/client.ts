// Asks `why` about objects and a log that a test has made up.
import { Readable } from 'node:stream'
import { explain } from '../../../../src/kube/insight/why/index.ts'
import { Node, Secret } from '../../../../src/kube/api/generated/core.ts'
import type { Resource } from '../../../../src/kube/api/objects/resource.ts'
import { ApiRefusal } from '../../../../src/kube/client/api-client.ts'
import { KubeClient } from '../../../../src/kube/client/kube-client.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'

export const NOW = Date.parse('2026-01-01T12:00:00Z')
export const ago = (seconds: number): string => new Date(NOW - seconds * 1000).toISOString()

export function stored(resource: Resource, name: string, rest: object = {}, more: object = {}) {
  const { apiVersion, kind } = resource
  const namespace = resource.isNamespaced ? 'shop' : undefined
  const metadata = { name, namespace, uid: name, creationTimestamp: ago(900), ...more }
  return { resource, object: { apiVersion, kind, metadata, spec: {}, status: {}, ...rest } }
}

export type Stored = ReturnType<typeof stored>

type Paths = Readonly<Record<string, object | number>>

/** A client of a server that has these objects and answers these paths. */
export function clientOf(objects: readonly Stored[], paths: Paths = {}): KubeClient {
  const answerTo = (path: string): object | number => {
    const [last, plural] = path.split('/').toReversed()
    const named = objects.find(
      (one) => one.resource.plural === plural && one.object.metadata.name === last,
    )
    const items = objects.filter((one) => one.resource.plural === last).map((one) => one.object)
    return paths[path] ?? named?.object ?? (items.length > 0 ? { items, metadata: {} } : 404)
  }
  return new KubeClient({
    async call(_, url) {
      const answer = answerTo(url.replace(/\?.*/, ''))
      if (typeof answer === 'number') throw new ApiRefusal('Refused', `HTTP ${answer}`, answer)
      return answer as JsonObject
    },
    async *watch(path) {
      const secrets = objects.filter(({ resource }) => resource === Secret)
      if (secrets.length === 0)
        throw new ApiRefusal('Forbidden', 'this user may not read Secrets', 403)
      for (const { object } of secrets) {
        if (!path.includes('metadata.name') || path.includes(object.metadata.name))
          yield { type: 'ADDED', object: object as JsonObject }
      }
    },
  })
}

/** Asks about the first object. */
export function why(objects: readonly Stored[], paths: Paths = {}, log = '') {
  const client = clientOf(objects, paths)
  const [{ resource, object }] = objects as [Stored]
  const transport = async () => ({ status: 200, headers: {}, body: Readable.from([log]) })
  return explain(client, { resource, ...object.metadata }, { now: NOW, transport })
}

export const NODE = stored(Node, 'n1', {
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
})
