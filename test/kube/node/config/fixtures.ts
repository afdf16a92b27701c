import type { Container, Node, Pod, PodSpec } from '../../../../src/kube/api/generated/core.ts'
import type { Draft } from '../../../../src/kube/api/objects/resource.ts'

/** A container with the API server's defaults. */
export function containerOf(fields: Draft<Container> = {}): Container {
  return {
    name: 'main',
    image: 'busybox',
    resources: {},
    terminationMessagePath: '/dev/termination-log',
    terminationMessagePolicy: 'File',
    ...fields,
  } as Container
}

/** The pod `shop/web` with the API server's defaults, and one container unless told otherwise. */
export function podOf(spec: Draft<PodSpec> = {}, metadata: Draft<Pod['metadata']> = {}): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web', namespace: 'shop', uid: 'uid-1', ...metadata },
    spec: {
      containers: [containerOf()],
      dnsPolicy: 'ClusterFirst',
      enableServiceLinks: true,
      nodeName: 'node-1',
      restartPolicy: 'Always',
      securityContext: {},
      ...spec,
    },
    status: {},
  } as Pod
}

/** A node with 4 CPUs and 1000Mi of memory. */
export const NODE = {
  metadata: { name: 'node-1' },
  spec: {},
  status: { capacity: { cpu: '4', memory: '1000Mi', pods: '110' } },
} as unknown as Node
