import { Deployment } from '../../../src/kube/api/generated/apps.ts'
import { Namespace, Service } from '../../../src/kube/api/generated/core.ts'
import type { KubeClient } from '../../../src/kube/client/kube-client.ts'

/**
 * The replicas of the Deployments of 1,000 pods. As in Kubernetes' own load test, half of the pods
 * are in Deployments of 5, a quarter in those of 30, and a quarter in those of 250.
 */
const SIZES = [250, ...Array<number>(8).fill(30), ...Array<number>(102).fill(5)]
const PODS_PER_NAMESPACE = 3000
const CREATES_IN_FLIGHT = 4

/** One Deployment of the load. */
export interface App {
  readonly namespace: string
  readonly name: string
  readonly replicas: number
  readonly hasService: boolean
}

/** The Deployments that have `pods` pods in all. Every second one has a Service. */
export function appsOf(stage: string, pods: number): readonly App[] {
  const apps: App[] = []
  for (let planned = 0; planned < pods;) {
    const at = apps.length
    const replicas = Math.min(SIZES[at % SIZES.length] ?? 1, pods - planned)
    const namespace = `${stage}-${Math.floor(planned / PODS_PER_NAMESPACE)}`
    apps.push({ namespace, name: `app-${at}`, replicas, hasService: at % 2 === 0 })
    planned += replicas
  }
  return apps
}

/** Creates the namespaces, Deployments and Services as fast as the API takes them. */
export async function createApps(client: KubeClient, apps: readonly App[]): Promise<void> {
  for (const name of new Set(apps.map(({ namespace }) => namespace))) {
    await client.create(Namespace, { metadata: { name } })
  }
  const left = apps.values()
  const work = async (): Promise<void> => {
    for (const app of left) await createApp(client, app)
  }
  await Promise.all(Array.from({ length: CREATES_IN_FLIGHT }, work))
}

async function createApp(client: KubeClient, app: App): Promise<void> {
  const { namespace, name, replicas, hasService } = app
  const labels = { app: name }
  const metadata = { namespace, name, labels }
  const container = {
    name: 'app',
    image: 'app:1',
    ports: [{ containerPort: 8080 }],
    resources: { requests: { cpu: '100m', memory: '128Mi' } },
  }
  const template = { metadata: { labels }, spec: { containers: [container] } }
  if (hasService) {
    const ports = [{ port: 80, targetPort: 8080 }]
    await client.create(Service, { metadata, spec: { selector: labels, ports } })
  }
  await client.create(Deployment, {
    metadata,
    spec: { replicas, selector: { matchLabels: labels }, template },
  })
}
