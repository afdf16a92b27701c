// A Deployment whose pod crashes or is ready, with the log that a test gives it.
import { Deployment, ReplicaSet } from '../../../../src/kube/api/generated/apps.ts'
import {
  ConfigMap,
  Node,
  PersistentVolumeClaim,
  Pod,
  Service,
  ServiceAccount,
} from '../../../../src/kube/api/generated/core.ts'
import type { Resource } from '../../../../src/kube/api/objects/resource.ts'
import { ago, NODE, stored, why as whyWith, type Stored } from './client.ts'

const served = (...kinds: readonly Resource[]) => ({
  resources: kinds.map(({ kind, plural, isNamespaced }) => {
    return { kind, name: plural, namespaced: isNamespaced, verbs: ['list', 'watch', 'delete'] }
  }),
})
const APPS = { groupVersion: 'apps/v1', version: 'v1' }
export const DISCOVERY = {
  '/api': { versions: ['v1'] },
  '/api/v1': served(ConfigMap, Node, PersistentVolumeClaim, Service, ServiceAccount),
  '/apis': { groups: [{ name: 'apps', versions: [APPS], preferredVersion: APPS }] },
  '/apis/apps/v1': served(Deployment, ReplicaSet),
}
export const why = (objects: readonly Stored[], log: string) => whyWith(objects, DISCOVERY, log)

export const READY = {
  phase: 'Running',
  conditions: [{ type: 'Ready', status: 'True' }],
  containerStatuses: [{ name: 'main', ready: true, state: { running: { startedAt: ago(800) } } }],
}
export const CRASHING: object = {
  phase: 'Running',
  containerStatuses: [
    {
      name: 'main',
      restartCount: 5,
      state: { waiting: { reason: 'CrashLoopBackOff' } },
      lastState: { terminated: { exitCode: 1, reason: 'Error', finishedAt: ago(5) } },
    },
  ],
}

/** The metadata of an object that a workload controls. */
export function ownedBy(kind: string, name: string, namespace = 'shop') {
  return {
    namespace,
    ownerReferences: [{ apiVersion: 'apps/v1', kind, name, uid: name, controller: true }],
  }
}

/** A pod with its ReplicaSet, its Deployment, its node, and what it may refer to. */
export function app({ container = {}, more = {}, status = CRASHING, namespace = 'shop' } = {}) {
  const containers = [{ name: 'main', image: 'shop/web:1', resources: {}, ...container }]
  const spec = {
    nodeName: 'n1',
    restartPolicy: 'Always',
    serviceAccountName: 'default',
    containers,
    ...more,
  }
  const workload = {
    spec: { replicas: 1, selector: {}, strategy: {}, template: { metadata: {}, spec } },
  }
  return [
    stored(Pod, 'web-1-a', { spec, status }, ownedBy('ReplicaSet', 'web-1', namespace)),
    stored(ReplicaSet, 'web-1', workload, ownedBy('Deployment', 'web', namespace)),
    stored(Deployment, 'web', workload, { namespace }),
    stored(ServiceAccount, 'default', {}, { namespace }),
    stored(PersistentVolumeClaim, 'data', { status: { phase: 'Bound' } }),
    NODE,
  ]
}
