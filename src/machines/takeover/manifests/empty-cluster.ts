// The objects of a new cluster that is like k3s.
import { randomUUID } from 'node:crypto'
import { ociArchitecture } from '../../../kube/api/images/platform.ts'
import { Namespace, Node } from '../../../kube/api/generated/core.ts'
import { IngressClass } from '../../../kube/api/generated/networking.ts'
import { PriorityClass } from '../../../kube/api/generated/scheduling.ts'
import { StorageClass } from '../../../kube/api/generated/storage.ts'
import { partOf, textIn } from '../../../kube/api/json.ts'
import { LOCAL_DRIVER } from '../../../kube/api/objects/local-volumes.ts'
import type { KubeObject, Resource } from '../../../kube/api/objects/resource.ts'
import { SYSTEM_PRIORITY_CLASSES } from '../../../kube/api/system-priority-classes.ts'
import { K3S } from '../../../kube/control-plane/like-k3s/index.ts'

export const NODES = 3

/** The nodes are large, since the manifests do not say which ones the user has. */
export function emptyCluster(): readonly KubeObject[] {
  const made = ({ apiVersion, kind }: Resource, name: string, marks: object, rest: object) => {
    const stored = {
      uid: randomUUID(),
      resourceVersion: '',
      creationTimestamp: '1970-01-01T00:00:00Z',
    }
    return { apiVersion, kind, metadata: { name, ...stored, ...marks }, ...rest }
  }
  const capacity = { cpu: '64', memory: '256Gi', pods: '500', 'ephemeral-storage': '1Ti' }
  const nodes = Array.from({ length: NODES }, (_, at) => {
    const name = `node-${at + 1}`
    const labels = {
      ...(at === 0 && K3S.roleLabels),
      'kubernetes.io/hostname': name,
      'kubernetes.io/os': 'linux',
      'kubernetes.io/arch': ociArchitecture(),
    }
    const status = {
      capacity,
      allocatable: capacity,
      conditions: [{ type: 'Ready', status: 'True' }],
    }
    return made(Node, name, { labels }, { status })
  })
  const asDefault = (kind: string) => ({
    annotations: { [`${kind}.kubernetes.io/is-default-class`]: 'true' },
  })
  return [
    ...nodes,
    ...SYSTEM_PRIORITY_CLASSES.map((one) => {
      return made(
        PriorityClass,
        textIn(partOf(one, 'metadata'), 'name'),
        {},
        { value: one['value'] },
      )
    }),
    made(
      Namespace,
      'default',
      {},
      { spec: { finalizers: ['kubernetes'] }, status: { phase: 'Active' } },
    ),
    made(StorageClass, K3S.storageClass, asDefault('storageclass'), {
      provisioner: LOCAL_DRIVER,
      reclaimPolicy: 'Delete',
      volumeBindingMode: 'WaitForFirstConsumer',
    }),
    made(IngressClass, K3S.ingress.name, asDefault('ingressclass'), {
      spec: { controller: 'traefik.io/ingress-controller' },
    }),
  ]
}
