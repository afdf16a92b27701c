// The objects that the steps create, as arguments for `apply`.
import { IMAGE, type MachineName } from './machines.ts'

/** The node port of each machine's web server. */
export const NODE_PORTS = { m1: 30_001, m2: 30_002 }

/** Shell text that applies the objects. */
export function apply(...objects: readonly object[]): string {
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects })
  return `kubectl apply -f - <<'END_OF_OBJECTS'\n${list}\nEND_OF_OBJECTS\n`
}

/** The resources of a Guaranteed pod. */
export function guaranteed(cpu: string, memory: string): object {
  return { requests: { cpu, memory }, limits: { cpu, memory } }
}

interface PodExtras {
  readonly labels?: object
  readonly container?: object
  readonly spec?: object
}

/** A pod that runs a shell script on that machine. */
export function podOf(
  name: string,
  node: MachineName,
  script: string,
  { labels, container, spec }: PodExtras = {},
): object {
  const containers = [{ name: 'main', image: IMAGE, command: ['sh', '-c', script], ...container }]
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels },
    spec: {
      nodeSelector: { 'kubernetes.io/hostname': node },
      terminationGracePeriodSeconds: 1,
      containers,
      ...spec,
    },
  }
}

export function serviceOf(name: string, spec: object): object {
  return { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec }
}

/**
 * The pod and the Service `web-NODE`. The page `node` has the node's name and is larger than a
 * packet. The pod notes in the host's /var/log/notes how it is stopped.
 */
export function webServerOn(node: MachineName): readonly object[] {
  const script = `trap 'echo TERM >>/notes/web; exit' TERM
    { head -c 20000 /dev/zero | tr '\\0' ' '; echo ${node}; } >/tmp/node
    httpd -f -p 80 -h /tmp & wait`
  const preStop = { exec: { command: ['sh', '-c', 'echo preStop >>/notes/web; sleep 5'] } }
  const pod = podOf(`web-${node}`, node, script, {
    labels: { app: 'web', node },
    container: {
      lifecycle: { preStop },
      resources: guaranteed('200m', '32Mi'),
      volumeMounts: [{ name: 'notes', mountPath: '/notes' }],
    },
    spec: {
      terminationGracePeriodSeconds: 30,
      volumes: [{ name: 'notes', hostPath: { path: '/var/log/notes' } }],
    },
  })
  const ports = [{ port: 80, nodePort: NODE_PORTS[node] }]
  return [pod, serviceOf(`web-${node}`, { type: 'NodePort', selector: { node }, ports })]
}
