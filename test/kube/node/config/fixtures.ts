import type { Container, Pod, PodSpec } from '../../../../src/kube/api/generated/core.ts'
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
