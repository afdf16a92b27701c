// What the tests know of a cluster of k3s or kubeadm, and the images that both need.
import { join } from 'node:path'
import { ociArchitecture } from '../../../../src/kube/api/images/platform.ts'
import type { ChaosHost } from '../../../../src/verify/chaos/machines/chaos-host.ts'
import {
  writeLocalImage,
  type HostBuiltTestImage,
} from '../../../../src/verify/workloads/local-image.ts'
import { postgresImage } from '../../addons/volumes/postgres-image.ts'
import { PAUSE, type Lab } from './hosts.ts'
import { eventually } from '../../../harness/until.ts'

const PATIENCE_MS = 240_000

export const COREDNS = 'registry.k8s.io/coredns/coredns:v1.12.1'
/** Also the image of the shop's web server. */
export const BUSYBOX = PAUSE

/** A running cluster. */
export interface OldCluster extends Lab {
  readonly server: ChaosHost
  readonly workers: readonly ChaosHost[]
  /** The administrator's, on the server. */
  readonly kubeconfig: string
  /** The port at which the server's address leads to the Ingress. */
  readonly httpsPort: number
  /** The class of a new claim on Keelson. Undefined if the cluster has a default one. */
  readonly storageClass?: string
  /** What `keelson takeover` needs on the server. */
  readonly takeoverFlags: readonly string[]
  /** Makes the volume for the claim `shop/data` of the database, as this cluster would. */
  provision(): Promise<void>
  /** Installs Traefik as this cluster would. */
  installIngress(): Promise<void>
  /** Runs the distribution's own way to remove itself from a machine. */
  uninstall(host: ChaosHost): Promise<void>
}

/** Runs kubectl or helm on the server, with the kubeconfig that the old cluster has issued. */
export function asAdmin(
  { server, kubeconfig }: Pick<OldCluster, 'server' | 'kubeconfig'>,
  line: string,
  input?: string,
): Promise<string> {
  const env = [`KUBECONFIG=${kubeconfig}`, 'HOME=/run/admin']
  return server.machine.run(['env', ...env, 'sh', '-ec', line], input).then((text) => text.trim())
}

/** Repeats a step until it resolves with something other than false or an empty text. */
export async function retryStep<Value>(what: string, step: () => Promise<Value>): Promise<Value> {
  const isDone = async () => {
    const result = await step()
    return result !== false && result !== '' && { result }
  }
  return (await eventually(what, isDone, PATIENCE_MS, 250)).result
}

/** The images of the workloads, made of this machine's programs. */
export async function workloadImages(): Promise<readonly HostBuiltTestImage[]> {
  return [
    { name: PAUSE, cmd: ['sleep', 'inf'] },
    { name: COREDNS, programs: { coredns: 'coredns' }, entrypoint: ['coredns'], cmd: [] },
    { name: 'traefik:3', programs: { traefik: 'traefik' }, entrypoint: ['traefik'], cmd: [] },
    await postgresImage(),
  ]
}

/** Imports images into the containerd at `socket` on each of the machines. */
export async function loadImages(
  { dir }: Lab,
  hosts: readonly ChaosHost[],
  socket: string,
  images: readonly HostBuiltTestImage[],
): Promise<void> {
  const file = join(dir, 'image.tar')
  const ctr = `ctr --address=${socket} --namespace=k8s.io`
  const platform = `--platform=linux/${ociArchitecture()}`
  for (const host of hosts)
    await retryStep('containerd answers', () => host.shell(`${ctr} version`))
  for (const image of images) {
    await writeLocalImage(file, image)
    await Promise.all(
      hosts.map((host) => host.shell(`${ctr} images import ${platform} "$1"`, file)),
    )
  }
}

/** The path of one of the tests' charts. */
export function chartOf(name: string): string {
  return join(process.cwd(), 'test/e2e/takeover/chart', name)
}
