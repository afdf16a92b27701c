// The objects of one self-test.
import { isIP } from 'node:net'
import { SERVED } from '../../../kube/addons/images/pause-program.ts'
import { LOCAL_DRIVER } from '../../../kube/addons/local-volumes/names.ts'
import { NEEDS_NO_BACKUP } from '../../../kube/api/backups/protection.ts'
import {
  Event,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Service,
  ServiceAccount,
} from '../../../kube/api/generated/core.ts'
import type { PodSpec } from '../../../kube/api/generated/core.ts'
import { NetworkPolicy } from '../../../kube/api/generated/networking.ts'
import { StorageClass } from '../../../kube/api/generated/storage.ts'
import { settingKey } from '../../../kube/api/objects/local-volumes.ts'
import { isReady } from '../../../kube/api/objects/pods.ts'
import type { Draft } from '../../../kube/api/objects/resource.ts'
import { ApiRefusal } from '../../../kube/client/api-client.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { PROOF_IMAGE } from './request.ts'

/** Where a pod has its volume. */
export const VOLUME_DIR = '/data'

/** The state of a pod for which it is no use to wait. */
export const NODE_IS_DOWN = 'the node is no longer Ready'

const LABEL = 'keelson.io/try'
/** The pods of an interrupted self-test stop after this time. The next self-test removes them. */
const LIFE_SECONDS = 900
const ACCOUNT = 'try'
const USER = 65_535

/** A pod on a node, behind a Service of its name. */
export interface SelfTestPod {
  readonly namespace: string
  readonly name: string
  readonly node: string
  /** The address of the pod's node, in the Service's IP family. */
  readonly nodeIp: string
  readonly clusterIp: string
  readonly nodePort: number
}

/** The namespace of a self-test. */
export class SelfTestNamespace {
  /** A class of local volumes that deletes them, if the cluster has one. */
  readonly storageClass: string | undefined
  readonly namespace: string
  /** Why a pod's Service has no node port, if one has none. */
  nodePortRefusal: string | undefined
  readonly #client: KubeClient

  private constructor(client: KubeClient, namespace: string, storageClass: string | undefined) {
    this.#client = client
    this.namespace = namespace
    this.storageClass = storageClass
  }

  static async open(client: KubeClient): Promise<SelfTestNamespace> {
    const { items: earlier } = await client.list(Namespace, { labelSelector: LABEL })
    const { metadata: own } = await client.create(Namespace, {
      metadata: { generateName: 'keelson-try-', labels: { [LABEL]: 'true' } },
    })
    for (const { metadata } of earlier) {
      const ageMs =
        Date.parse(own.creationTimestamp ?? '') - Date.parse(metadata.creationTimestamp ?? '')
      if (ageMs > LIFE_SECONDS * 1000)
        await client.delete(Namespace, metadata).catch(() => undefined)
    }
    await client.create(ServiceAccount, { metadata: { namespace: own.name, name: ACCOUNT } })
    const local = (await client.list(StorageClass)).items.find(
      (one) =>
        one.provisioner === LOCAL_DRIVER &&
        one.parameters?.['replicated'] !== 'true' &&
        one.reclaimPolicy === 'Delete' &&
        one.volumeBindingMode === 'WaitForFirstConsumer',
    )
    return new SelfTestNamespace(client, own.name, local?.metadata.name)
  }

  async add(node: Node, name: string): Promise<SelfTestPod> {
    const { namespace, storageClass: storageClassName } = this
    const metadata = { namespace, name, labels: { [LABEL]: name } }
    if (storageClassName !== undefined) {
      const resources = { requests: { storage: '1Mi' } }
      const spec = { storageClassName, accessModes: ['ReadWriteOnce' as const], resources }
      const annotations = { [settingKey('erase-at-once')]: 'true', [NEEDS_NO_BACKUP]: 'true' }
      await this.#client.create(PersistentVolumeClaim, {
        metadata: { ...metadata, annotations },
        spec,
      })
    }
    await this.#client.create(Pod, { metadata, spec: podSpec(node, storageClassName && name) })
    const create = (type: 'NodePort' | 'ClusterIP'): Promise<Service> =>
      this.#client.create(Service, {
        metadata,
        spec: { type, selector: metadata.labels, ports: [{ port: SERVED.port }] },
      })
    // A cluster's policy may forbid node ports, and the other checks need none.
    const { spec } = await create('NodePort').catch((error: unknown) => {
      if (!(error instanceof ApiRefusal)) throw error
      this.nodePortRefusal = error.message
      return create('ClusterIP')
    })
    const clusterIp = spec.clusterIP ?? ''
    const nodeIp = node.status.addresses?.find(
      ({ type, address }) => type === 'InternalIP' && isIP(address) === isIP(clusterIp),
    )
    return {
      namespace,
      name,
      node: node.metadata.name,
      nodeIp: nodeIp?.address ?? '',
      clusterIp,
      nodePort: spec.ports?.[0]?.nodePort ?? 0,
    }
  }

  /** `ready`, {@link NODE_IS_DOWN}, or the last warning about the pod or its claim. */
  async stateOf({ namespace, name, node }: SelfTestPod): Promise<string> {
    const pod = await this.#client.get(Pod, { namespace, name })
    if (pod !== undefined && isReady(pod)) return 'ready'
    const host = await this.#client.get(Node, { name: node })
    if (host === undefined || !isReady(host)) return NODE_IS_DOWN
    const fieldSelector = `type=Warning,involvedObject.name=${name}`
    const { items } = await this.#client.list(Event, { namespace, fieldSelector })
    return items.at(-1)?.message ?? `the pod is ${pod?.status.phase ?? 'gone'}`
  }

  /** Forbids all connections to the pods. */
  async isolate(): Promise<void> {
    const metadata = { namespace: this.namespace, name: 'deny' }
    await this.#client.create(NetworkPolicy, { metadata, spec: { podSelector: {} } })
  }

  async close(): Promise<void> {
    await this.#client.delete(Namespace, { name: this.namespace })
  }

  async isGone(): Promise<boolean> {
    if (await this.#client.get(Namespace, { name: this.namespace })) return false
    const { items } = await this.#client.list(PersistentVolume)
    return !items.some(({ spec }) => spec.claimRef?.namespace === this.namespace)
  }
}

/** It passes Pod Security's level `restricted`, and goes through the scheduler. */
function podSpec({ metadata }: Node, claimName: string | undefined): Draft<PodSpec> {
  const matchFields = [{ key: 'metadata.name', operator: 'In' as const, values: [metadata.name] }]
  const required = { nodeSelectorTerms: [{ matchFields }] }
  return {
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } },
    tolerations: [{ operator: 'Exists' }],
    activeDeadlineSeconds: LIFE_SECONDS,
    serviceAccountName: ACCOUNT,
    automountServiceAccountToken: false,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: USER,
      fsGroup: USER,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    volumes: claimName ? [{ name: 'data', persistentVolumeClaim: { claimName } }] : [],
    containers: [
      {
        name: 'main',
        image: metadata.annotations?.[PROOF_IMAGE],
        imagePullPolicy: 'Never',
        command: ['/pause', 'serve', '$(ADDRESS)'],
        env: [{ name: 'ADDRESS', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } }],
        volumeMounts: claimName ? [{ name: 'data', mountPath: VOLUME_DIR }] : [],
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      },
    ],
  }
}
