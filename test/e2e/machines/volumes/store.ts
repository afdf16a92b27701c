// A StatefulSet of one pod with its claims, in a namespace of its own on a site's machines.
import { StatefulSet } from '../../../../src/kube/api/generated/apps.ts'
import { Event, Namespace, PersistentVolume } from '../../../../src/kube/api/generated/core.ts'
import { PersistentVolumeClaim, Pod } from '../../../../src/kube/api/generated/core.ts'
import { isReady } from '../../../../src/kube/api/objects/pods.ts'
import { isDeleting } from '../../../../src/kube/api/objects/resource.ts'
import type { KubeClient } from '../../../../src/kube/client/kube-client.ts'
import { MAIN } from '../../../../src/os/program/program-path.ts'
import {
  DISK,
  type ChaosHost,
  type ChaosHostProgram,
} from '../../../../src/verify/chaos/machines/chaos-host.ts'
import { IMAGES } from '../../../../src/verify/chaos/machines/images.ts'
import type { ChaosMachineCluster } from '../../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { isAlive } from '../../../harness/processes.ts'
import { eventually } from '../../../harness/until.ts'

export const DRIVER_DIR = `${DISK}/plugins/local.csi.keelson.io`
export const KUBECONFIG = `--kubeconfig=${DISK}/machine/admin.kubeconfig`

/** A container that notes a `twin` in the journal if it starts while its predecessor runs. */
export const ORDINAL = {
  image: IMAGES[0],
  command: ['ordinal'],
  volumeMounts: ['data', 'shared'].map((name) => ({ name, mountPath: `/${name}` })),
}

/** Shell text that prints a file from the newest snapshot of a machine's only copy. */
export function readFromCopy(file: string): string {
  const points = `${DRIVER_DIR}/pool/points/*`
  return `cat ${points}/files/$(ls ${points}/complete | sort -n | tail -1)/${file}`
}

export class Store {
  readonly site: ChaosMachineCluster
  client: KubeClient
  readonly name: string
  readonly claimAt: { readonly namespace: string; readonly name: string }

  constructor(site: ChaosMachineCluster, client: KubeClient, name: string) {
    this.site = site
    this.client = client
    this.name = name
    this.claimAt = { namespace: name, name: `data-${name}-0` }
  }

  /** The container mounts the volumes `data` and `shared`. `moreClaims` has classes by name. */
  async create(
    storageClassName: string,
    storage: string,
    container: object,
    moreClaims: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const { client, name } = this
    const labels = { app: name }
    const volumes = [{ name: 'shared', hostPath: { path: this.site.sharedDir } }]
    const resources = { requests: { storage } }
    const classes = Object.entries({ data: storageClassName, ...moreClaims })
    // A rewind takes the client's own name for that of a controller.
    await client.apply(Namespace, { metadata: { name, labels } }, 'user')
    await client.apply(
      StatefulSet,
      {
        metadata: { namespace: name, name },
        spec: {
          selector: { matchLabels: labels },
          template: {
            metadata: { labels },
            spec: { volumes, containers: [{ name, ...container }] },
          },
          volumeClaimTemplates: classes.map(([name, storageClassName]) => ({
            metadata: { name },
            spec: { storageClassName, accessModes: ['ReadWriteOnce'] as const, resources },
          })),
        },
      },
      'user',
    )
    await this.host()
  }

  /** Waits for a ready pod, on another machine than `former`. */
  async host(former?: ChaosHost): Promise<ChaosHost> {
    let found: ChaosHost | undefined
    await eventually(`${this.name} runs`, async () => {
      const pod = await this.pod()
      found = this.site.hosts.find(({ name }) => name === pod?.spec.nodeName)
      return pod && isReady(pod) && !isDeleting(pod) && found !== former
    })
    return found as ChaosHost
  }

  pod(): Promise<Pod | undefined> {
    return this.client.get(Pod, { namespace: this.name, name: `${this.name}-0` })
  }

  async claim(): Promise<PersistentVolumeClaim> {
    return (await this.client.get(PersistentVolumeClaim, this.claimAt)) as PersistentVolumeClaim
  }

  async volume(): Promise<PersistentVolume> {
    const name = (await this.claim()).spec.volumeName ?? ''
    return (await this.client.get(PersistentVolume, { name })) as PersistentVolume
  }

  /** Runs shell text on the pod's machine, in the folder that is mounted for the pod. */
  async inVolume(script: string): Promise<string> {
    const host = await this.host()
    const uid = (await this.pod())?.metadata.uid
    return host.shell(`cd ${DISK}/pods/${uid}/volumes/kubernetes.io~csi/*/mount\n${script}`)
  }

  async keelson(...args: readonly string[]): Promise<string> {
    return (this.site.hosts.find(({ isOn }) => isOn) as ChaosHost).keelson([...args, KUBECONFIG])
  }

  /** The output of a command whose exit status is a verdict, such as `why` and `status`. */
  verdict(...args: readonly string[]): Promise<string> {
    const host = this.site.hosts.find(({ isOn }) => isOn) as ChaosHost
    return host.shell('"$@" 2>&1 || :', process.execPath, MAIN, ...args)
  }

  why(what: string): Promise<string> {
    return this.verdict('why', '-n', this.name, what, KUBECONFIG)
  }

  /** Waits for a condition of the claim, and resolves with the pattern's first group. */
  async says(pattern: RegExp): Promise<string> {
    let match: RegExpExecArray | null = null
    await eventually(`the claim says ${pattern}`, async () => {
      return (match = pattern.exec(JSON.stringify((await this.claim()).status.conditions)))
    })
    return match?.[1] ?? ''
  }

  /** Waits for a copy that would take over, and resolves with its machine. */
  async standby(): Promise<ChaosHost> {
    const { name: own } = await this.host()
    const name = await this.says(new RegExp(`copy on (?!${own})(\\S+) is less than 10 s old`))
    return this.site.hosts.find((one) => one.name === name) as ChaosHost
  }

  /** Waits until the copy on that machine has a file with this text. */
  async copyHas(host: ChaosHost, file: string, text: string): Promise<void> {
    await eventually('the copy has it', async () => (await host.shell(readFromCopy(file))) === text)
  }

  hasEvent(pattern: RegExp): Promise<unknown> {
    return eventually(`an Event matches ${pattern}`, async () => {
      const { items } = await this.client.list(Event, { namespace: this.name })
      return items.some(({ message = '' }) => pattern.test(message))
    })
  }

  async deleteNamespace(): Promise<void> {
    await this.client.delete(Namespace, { name: this.name })
    await eventually(
      'it is gone',
      async () => !(await this.client.get(Namespace, { name: this.name })),
    )
  }
}

export async function whilePaused(
  hosts: readonly ChaosHost[],
  program: ChaosHostProgram,
  work: () => Promise<unknown>,
) {
  const all = (await Promise.all(hosts.map((host) => host.processes()))).flat()
  const pids = all.filter((one) => one.program === program).map(({ pid }) => pid)
  for (const pid of pids) process.kill(pid, 'SIGSTOP')
  // A member replaces a control plane that stays frozen.
  await work().finally(() => pids.filter(isAlive).forEach((pid) => process.kill(pid, 'SIGCONT')))
}
