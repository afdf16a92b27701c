import { Resolver } from 'node:dns/promises'
import { copyFileSync, mkdirSync, symlinkSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { Test } from 'tap'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { remoteDeps } from '../../../src/kube/control-plane/process/remote-deps.ts'
import { writeImageArchive } from '../../../src/kube/addons/images/write-archive.ts'
import { PersistentVolumeClaim, Pod, Service } from '../../../src/kube/api/generated/core.ts'
import { EndpointSlice } from '../../../src/kube/api/generated/discovery.ts'
import type { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { loadKubeconfig } from '../../../src/kube/client/kubeconfig/index.ts'
import { findProgram } from '../../../src/os/index.ts'
import { OUTSIDE_DNS_IP } from '../../../src/local/up/lan/addresses.ts'
import { MAIN, startProgram } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { until } from '../../harness/until.ts'
import { recordOf } from '../../harness/up.ts'

const IMAGE = 'example.test/busybox:1'
const namespace = 'default'

/** Runs `keelson` on one data directory, as one user. */
export class LocalNodes {
  readonly #t: Test
  readonly #dir: string
  readonly #asUser: readonly string[]
  #client: KubeClient | undefined

  /** `asUser` is the start of a command line that changes the user. */
  constructor(t: Test, dir: string, asUser: readonly string[] = []) {
    this.#t = t
    this.#dir = dir
    this.#asUser = asUser
  }

  get client(): KubeClient {
    if (this.#client === undefined) throw new Error('keelson up has not been started')
    return this.#client
  }

  /** Starts one member with real nodes. */
  async up(...flags: readonly string[]): Promise<Program> {
    const up = this.#start(['up', '--json', '--members=1', '--runtime=containerd'], flags)
    const { kubeconfig } = await recordOf(up)
    const access = await loadKubeconfig({ file: kubeconfig, env: {} })
    const signal = new AbortController().signal
    this.#client = remoteDeps(access, 'test', { log: SILENT_LOG, signal }).client
    return up
  }

  /** Starts a command such as `volume move`. */
  start(command: string, ...args: readonly string[]): Program {
    return this.#start(command.split(' '), args)
  }

  /** Runs a command such as `cluster pause`, and resolves with its output. */
  async run(command: string, ...args: readonly string[]): Promise<string> {
    const program = this.start(command, ...args)
    const { code } = await program.exited
    if (code !== 0) throw new Error(`${command} exited with ${code}: ${program.stderr}`)
    return program.stdout
  }

  /** Builds an image of busybox in `scratch`, and loads it into the registry. */
  async loadImage(scratch: string): Promise<void> {
    const rootDir = join(scratch, 'root')
    mkdirSync(join(rootDir, 'bin'), { recursive: true })
    copyFileSync(findProgram('busybox') ?? '', join(rootDir, 'bin/busybox'))
    for (const name of ['sh', 'nc', 'id']) symlinkSync('busybox', join(rootDir, 'bin', name))
    await writeImageArchive(join(scratch, 'image.tar'), {
      name: IMAGE,
      rootDir,
      env: ['PATH=/bin'],
    })
    await this.run('image load', join(scratch, 'image.tar'))
  }

  /** Creates a pod that answers each connection to a node port with its user's id. */
  async serve(name: string, nodePort: number, spec: Partial<Pod['spec']> = {}): Promise<void> {
    const labels = { name }
    const command = ['nc', '-ll', '-p', '8080', '-e', 'id', '-u']
    await this.client.create(Pod, {
      metadata: { namespace, name, labels },
      spec: { containers: [{ name, image: IMAGE, command }], ...spec },
    })
    await this.client.create(Service, {
      metadata: { namespace, name },
      spec: { type: 'NodePort', selector: labels, ports: [{ port: 8080, nodePort }] },
    })
  }

  /** Makes the Service of {@link serve} a load balancer, also at port 80. Returns its address. */
  async balance(name: string): Promise<string> {
    const ports = [
      { port: 8080, name: 'high' },
      { port: 80, name: 'low', targetPort: 8080, nodePort: 30_080 },
    ]
    const spec = { type: 'LoadBalancer', ports }
    await this.client.patch(Service, { namespace, name }, { spec }, { type: 'strategic-merge' })
    let ip: string | undefined
    await until(`${name} has an address`, async () => {
      const service = await this.client.get(Service, { namespace, name })
      ip = service?.status.loadBalancer.ingress?.[0]?.ip
      return ip !== undefined
    })
    return ip ?? ''
  }

  /** Creates a UDP node port for the name server that the nodes ask for outside names. */
  async publishNodeDns(nodePort: number): Promise<void> {
    const port = { port: 53, protocol: 'UDP' } as const
    await this.client.create(Service, {
      metadata: { namespace, name: 'dns' },
      spec: { type: 'NodePort', ports: [{ ...port, nodePort }] },
    })
    await this.client.create(EndpointSlice, {
      metadata: { namespace, name: 'dns', labels: { 'kubernetes.io/service-name': 'dns' } },
      addressType: 'IPv4',
      endpoints: [{ addresses: [OUTSIDE_DNS_IP] }],
      ports: [{ ...port, name: '' }],
    })
  }

  /** Creates a claim that {@link startPod} can mount. */
  async claim(name: string, storageClassName: string): Promise<void> {
    const resources = { requests: { storage: '32Mi' } }
    await this.client.create(PersistentVolumeClaim, {
      metadata: { namespace, name },
      spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources },
    })
  }

  /** Creates a pod that runs shell text once. It has the claim, if one is named, at /data. */
  async startPod(name: string, script: string, node?: string, claimName?: string): Promise<void> {
    const command = ['sh', '-c', `exec >/dev/termination-log 2>&1\n${script}`]
    const volumes = claimName ? [{ name: 'data', persistentVolumeClaim: { claimName } }] : []
    const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: '/data' }))
    await this.client.create(Pod, {
      metadata: { namespace, name, labels: { name } },
      spec: {
        nodeSelector: node === undefined ? undefined : { 'kubernetes.io/hostname': node },
        restartPolicy: 'Never',
        containers: [{ name, image: IMAGE, command, volumeMounts }],
        volumes,
      },
    })
  }

  /** Runs a pod as {@link startPod} does, and resolves with its output. */
  async inPod(name: string, script: string, node?: string, claimName?: string): Promise<string> {
    await this.startPod(name, script, node, claimName)
    let ended: { readonly message?: string | undefined } | undefined
    await until(`pod ${name} ends`, async () => {
      const pod = await this.client.get(Pod, { namespace, name })
      ended = pod?.status?.containerStatuses?.[0]?.state?.terminated
      return ended !== undefined
    })
    return ended?.message ?? ''
  }

  #start(command: readonly string[], args: readonly string[]): Program {
    const own = [process.execPath, MAIN, ...command, `--data-dir=${this.#dir}`, ...args]
    const [program = '', ...rest] = [...this.#asUser, ...own]
    return startProgram(this.#t, program, rest, { cwd: '/' })
  }
}

/** Waits until a port of the host's loopback answers, and resolves with the answer. */
export async function answerAt(port: number, host = '127.0.0.1'): Promise<string> {
  let answer = ''
  await until(`port ${port} answers`, async () => {
    const socket = connect(port, host).setTimeout(1000, () => socket.destroy())
    answer = await text(socket).catch(() => '')
    return answer !== ''
  })
  return answer.trim()
}

/** Waits until a name server at a UDP port of the host's loopback resolves a name. */
export async function resolveAt(port: number, name: string): Promise<readonly string[]> {
  let addresses: readonly string[] = []
  await until(`port ${port} resolves ${name}`, async () => {
    const resolver = new Resolver({ timeout: 500, tries: 1 })
    resolver.setServers([`127.0.0.1:${port}`])
    addresses = await resolver.resolve4(name).catch(() => [])
    return addresses.length > 0
  })
  return addresses
}
