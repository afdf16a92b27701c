import { once } from 'node:events'
import type { Test } from 'tap'
import { WebSocket } from 'ws'
import { hostAndPort } from '../../../src/base/index.ts'
import {
  Node,
  Pod,
  Service,
  type Container,
  type ContainerStatus,
  type PodSpec,
  type ServiceSpec,
} from '../../../src/kube/api/generated/core.ts'
import type { ObjectMeta } from '../../../src/kube/api/generated/meta.ts'
import { isReady, isTerminal } from '../../../src/kube/api/objects/pods.ts'
import { compareText, type Draft } from '../../../src/kube/api/objects/resource.ts'
import { canonicalIp } from '../../../src/kube/network/dns/indexes.ts'
import type { Connection } from '../../harness/index.ts'
import { startProgram } from '../../harness/processes.ts'
import type { Program, ProgramOptions } from '../../harness/program.ts'
import { TestNamespace } from '../workloads/test-namespace.ts'
import { TOOLS } from './images.ts'

/** Process 1 ignores a signal for which it has no handler. */
export const IDLE = 'trap "exit 0" TERM; sleep 3600 & wait'
/** Answers the pod's name on TCP and UDP port 8080, and the client's address on TCP port 8081. */
export const SERVE = [
  listening('TCP-LISTEN:8080,fork,reuseaddr', 'SYSTEM:hostname'),
  listening('UDP-RECVFROM:8080,fork', 'SYSTEM:"read _; hostname"'),
  listening('TCP-LISTEN:8081,fork,reuseaddr', "SYSTEM:'echo $SOCAT_PEERADDR'"),
  IDLE,
].join('\n')
/** The part of a pod's spec that overrides the user of its images. */
export const AS_ROOT = { securityContext: { runAsUser: 0, runAsGroup: 0 } } as const
/** Answers an HTTP request with its method and path, and records the path in /tmp/calls. */
const ECHO = `read -r method path _
while read -r line && [ \${#line} -gt 1 ]; do :; done
echo $path >>/tmp/calls
body="$method $path"
printf 'HTTP/1.1 200 OK\\r\\nConnection: close\\r\\nContent-Length: %s\\r\\n\\r\\n' \${#body}
[ "$method" = HEAD ] || printf %s "$body"`
const EXEC_PAUSE_MS = 300

/** One behaviour of a cluster with real containers, checked through the public API alone. */
export interface PodScenario {
  readonly title: string
  /** Also runs where Keelson's and Kubernetes' parts are mixed. */
  readonly isCore?: true
  /** Also runs with IPv6, and with both families. */
  readonly usesAddresses?: true
  /** Changes a whole node, so that no other scenario may run beside it. */
  readonly isAlone?: true
  readonly run: (box: PodBox, t: Test) => Promise<void>
}

/** A container of the tools image that runs a shell script. */
export function shell(script: string, more: Draft<Container> = {}): Draft<Container> {
  return { name: 'main', image: TOOLS, command: ['sh', '-c', script], ...more }
}

/** Shell text that starts socat in the background, for IPv6 too if the pod has such an address. */
export function listening(address: string, handler: string): string {
  // By default socat ends a handler half a second after the client has finished sending.
  const socat = address.startsWith('TCP') ? 'socat -t30' : 'socat'
  const ipv6 = `${socat} ${address},pf=ip6,ipv6only=1 ${handler}`
  return `${socat} ${address} ${handler} &\ngrep -qs ^fd /proc/net/if_inet6 && ${ipv6} &`
}

/** The client's address in an answer from port 8081. socat prints every digit of IPv6. */
export function clientIn(answer: string): string | undefined {
  return canonicalIp(answer.replace(/^\[|\]$/g, ''))
}

/** A shell command that prints the answer of an address, or `none`. */
export function ask(host: string, port: number, protocol: 'TCP' | 'UDP' = 'TCP'): string {
  const client =
    protocol === 'TCP'
      ? `socat -u -T5 TCP:${hostAndPort(host, port)},connect-timeout=1 -`
      : `echo | socat -t1 - UDP:${hostAndPort(host, port)}`
  return `{ ${client} 2>/dev/null | grep . || echo none; }`
}

/** A namespace in a cluster with real containers. */
export class PodBox extends TestNamespace {
  readonly #t: Test
  readonly #connection: Connection

  constructor(t: Test, namespace: string, connection: Connection) {
    super(t, namespace, connection.world)
    this.#t = t
    this.#connection = connection
  }

  /** The names and addresses of the nodes. */
  get nodes(): readonly { readonly name: string; readonly ip: string }[] {
    const nodes = this.#connection.world.informers.of(Node).cache.list()
    return nodes
      .map(({ metadata, status }) => ({
        name: metadata.name,
        ip: status.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '',
      }))
      .toSorted((a, b) => compareText(a.name, b.name))
  }

  /** Creates a pod. By default it idles, and its label `app` is its name. */
  pod(name: string, spec: Draft<PodSpec> = {}, metadata: Draft<ObjectMeta> = {}): Promise<Pod> {
    return this.create(Pod, {
      metadata: { name, labels: { app: name }, ...metadata },
      spec: { terminationGracePeriodSeconds: 5, containers: [shell(IDLE)], ...spec },
    })
  }

  /** Creates a pod, and waits until it is ready. */
  async start(name: string, spec: Draft<PodSpec> = {}, metadata: Draft<ObjectMeta> = {}) {
    await this.pod(name, spec, metadata)
    return this.podWhen(name, 'is ready', isReady)
  }

  /** Starts a pod that runs {@link SERVE}, and is ready once it listens. */
  server(name: string, spec: Draft<PodSpec> = {}, app = name, more: Draft<Container> = {}) {
    const readinessProbe = { tcpSocket: { port: 8081 }, periodSeconds: 1, timeoutSeconds: 5 }
    const containers = [shell(SERVE, { readinessProbe, ...more })]
    return this.start(name, { containers, ...spec }, { labels: { app } })
  }

  /** Starts the pod `echo`, which serves HTTP on port 8080. */
  echoServer(): Promise<Pod> {
    const listen = listening('TCP-LISTEN:8080,fork,reuseaddr', "EXEC:'sh /tmp/echo'")
    const container = shell(`echo "$ECHO" >/tmp/echo; ${listen} ${IDLE}`, {
      env: [{ name: 'ECHO', value: ECHO }],
      readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 10 },
    })
    return this.start('echo', { containers: [container] })
  }

  /** Creates a Service whose port 80 leads to {@link SERVE} in the pods labelled with its name. */
  service(name: string, spec: Draft<ServiceSpec> = {}): Promise<Service> {
    const ports = [{ name: 'tcp', port: 80, targetPort: 8080 }]
    return this.create(Service, {
      metadata: { name },
      spec: { selector: { app: name }, ports, ...spec },
    })
  }

  /** Runs a pod to its end. */
  async finish(name: string, spec: Draft<PodSpec>, metadata: Draft<ObjectMeta> = {}): Promise<Pod> {
    await this.pod(name, { restartPolicy: 'Never', ...spec }, metadata)
    return this.podWhen(name, 'has ended', isTerminal)
  }

  podWhen(name: string, what: string, holds: (pod: Pod) => unknown): Promise<Pod> {
    return this.until(`${name} ${what}`, () => {
      const pod = this.get(Pod, name)
      return pod !== undefined && Boolean(holds(pod)) && pod
    })
  }

  statusOf(pod: string, container = 'main'): ContainerStatus | undefined {
    const {
      containerStatuses = [],
      initContainerStatuses = [],
      ephemeralContainerStatuses = [],
    } = this.get(Pod, pod)?.status ?? {}
    const all = [...containerStatuses, ...initContainerStatuses, ...ephemeralContainerStatuses]
    return all.find(({ name }) => name === container)
  }

  /** Waits until a container is waiting for this reason, and returns the message. */
  async waits(pod: string, reason: RegExp, container = 'main'): Promise<string> {
    const waiting = await this.until(`${pod} waits with ${reason.source}`, () => {
      const found = this.statusOf(pod, container)?.state?.waiting
      return reason.test(found?.reason ?? '') && found
    })
    return waiting.message ?? ''
  }

  async gone(name: string): Promise<void> {
    await this.until(`${name} is gone`, () => this.get(Pod, name) === undefined)
  }

  /** Sends any request. A relative path starts at this namespace's core resources. */
  async request(method: string, path: string, headers: Record<string, string> = {}) {
    const signal = AbortSignal.timeout(30_000)
    const response = await this.#connection.transport({
      method,
      path: this.#path(path),
      headers,
      signal,
    })
    const chunks: Uint8Array[] = []
    for await (const chunk of response.body) chunks.push(chunk)
    return { status: response.status, text: Buffer.concat(chunks).toString().trim() }
  }

  async logs(pod: string, container = 'main', query = ''): Promise<string> {
    return (await this.request('GET', `pods/${pod}/log?container=${container}&${query}`)).text
  }

  /** All messages of a WebSocket. */
  async messages(path: string, protocol: string): Promise<readonly Buffer[]> {
    const { url, ca, credentials } = this.#connection.access
    const { cert, key } = (await credentials?.get()) ?? {}
    const socket = new WebSocket(url + this.#path(path), protocol, { ca, cert, key })
    const messages: Buffer[] = []
    socket.on('message', (data: Buffer) => messages.push(data))
    await once(socket, 'close')
    return messages
  }

  /** Runs a script in a container, and returns what it printed on both streams. */
  async sh(pod: string, script: string, container = 'main'): Promise<string> {
    const query = new URLSearchParams({ container, stdout: 'true' })
    for (const word of ['sh', '-c', `exec 2>&1; ${script}`]) query.append('command', word)
    const messages = await this.messages(
      `pods/${pod}/exec?${query.toString()}`,
      'v4.channel.k8s.io',
    )
    const stdout = messages.filter(([channel]) => channel === 1).map((data) => data.subarray(1))
    return Buffer.concat(stdout).toString().trim()
  }

  /** An assertion that a script comes to print `expected`. */
  async prints(
    what: string,
    pod: string,
    script: string,
    expected: string | RegExp,
  ): Promise<void> {
    let output = ''
    const matches = async (): Promise<boolean> => {
      output = await this.sh(pod, script)
      return typeof expected === 'string' ? output === expected : expected.test(output)
    }
    await this.until(what, matches, EXEC_PAUSE_MS).catch((error: unknown) => {
      this.#t.comment(`the last output of ${script}:`, output)
      throw error
    })
  }

  /** Starts the real kubectl in this namespace. */
  startKubectl(args: readonly string[], options: ProgramOptions = {}): Program {
    const { kubeconfig } = this.#connection
    const own = [
      `--kubeconfig=${kubeconfig}`,
      `--cache-dir=${kubeconfig}.cache`,
      `-n=${this.namespace}`,
    ]
    return startProgram(this.#t, 'kubectl', [...own, ...args], options)
  }

  /** The output of a kubectl command, which must succeed. */
  async kubectl(args: readonly string[], options: ProgramOptions = {}): Promise<string> {
    const program = this.startKubectl(args, options)
    const { code } = await program.exited
    if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${program.stderr}`)
    return program.stdout.trim()
  }

  #path(path: string): string {
    return path.startsWith('/') ? path : `/api/v1/namespaces/${this.namespace}/${path}`
  }
}
