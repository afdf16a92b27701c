import { existsSync, mkdirSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { setTimeout as wait } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { Test } from 'tap'
import { pathOf, LiveDiagnosisRunner } from '../../../../src/kube/insight/why/index.ts'
import { Pod } from '../../../../src/kube/api/generated/core.ts'
import { NetworkPolicy } from '../../../../src/kube/api/generated/networking.ts'
import { podIpsOf } from '../../../../src/kube/api/objects/pods.ts'
import { splitKey } from '../../../../src/kube/api/objects/resource.ts'
import type { PodCluster } from '../../../harness/index.ts'
import { TOOLS } from '../images.ts'
import type { PodBox } from '../pod-box.ts'
import { openBox } from '../run-scenarios.ts'
import type { Case, Flow } from './cases.ts'
import type { Order, Report, Target } from './prober.ts'
import { becomesTrue } from '../../../harness/until.ts'

const PROBER = fileURLToPath(new URL('prober.ts', import.meta.url))
const PATIENCE_MS = 60_000
const SILENCE_MS = 200
/** A round that starts before the nodes have applied a change is wasted. */
const SETTLE_MS = 100
const NODES = { 'x/a': 1, 'x/b': 2, 'y/a': 2, 'y/b': 1, 'z/a': 1, 'z/b': 2 }
const PORTS = (['TCP', 'UDP'] as const).flatMap((protocol) =>
  [80, 81].map((port) => ({ protocol, port })),
)

/** A pod that runs prober.ts, and the NodePort Service in front of it. */
interface Member {
  readonly name: string
  readonly ip: string
  /** The pod's and the Service's, in all families. */
  readonly addresses: readonly string[]
  readonly ips: readonly string[]
  /** Leads to TCP port 80. */
  readonly nodePort: number
  readonly socket: string
}

/** Six probing pods in three namespaces on two nodes. */
export class Grid {
  readonly #boxes: ReadonlyMap<string, PodBox>
  readonly #members: readonly Member[]
  readonly #policies: { readonly box: PodBox; readonly name: string }[] = []

  private constructor(boxes: ReadonlyMap<string, PodBox>, members: readonly Member[]) {
    this.#boxes = boxes
    this.#members = members
  }

  static async start(t: Test, cluster: PodCluster): Promise<Grid> {
    const opening = ['x', 'y', 'z'].map(async (at) => [at, await openBox(t, at, cluster)] as const)
    const boxes = new Map(await Promise.all(opening))
    const dir = join(cluster.dir, 'probers')
    mkdirSync(dir)
    const starting = Object.entries(NODES).map(([name, node]) =>
      startMember(boxes.get(name.charAt(0)) as PodBox, name.slice(2), `node-${node}`, dir),
    )
    return new Grid(boxes, await Promise.all(starting))
  }

  box(namespace: string): PodBox {
    return this.#boxes.get(namespace) as PodBox
  }

  member(name: string): Member {
    return this.#members.find((member) => member.name === name) as Member
  }

  /** Makes a pod try each target once. */
  probe(from: string, targets: readonly Target[], silenceMs = SILENCE_MS): Promise<Report> {
    const order: Order = { targets, silenceMs }
    return json(connect(this.member(from).socket).end(JSON.stringify(order))) as Promise<Report>
  }

  /** Deletes all policies, and creates these. */
  async setPolicies(policies: Case['policies']): Promise<void> {
    for (const { box, name } of this.#policies.splice(0)) await box.delete(NetworkPolicy, name)
    for (const [namespace, specs] of Object.entries(policies)) {
      for (const spec of specs) {
        const box = this.box(namespace)
        const name = `policy-${this.#policies.length}`
        await box.create(NetworkPolicy, { metadata: { name }, spec })
        this.#policies.push({ box, name })
      }
    }
  }

  /**
   * Tries all connections until they are as expected. Returns those that still are not, or else
   * those about which `keelson why` says something else than the packets have shown.
   */
  async mismatches(denies: Case['denies']): Promise<string[]> {
    await wait(SETTLE_MS)
    const began = performance.now()
    let wrong: string[] = []
    const isAsExpected = async (): Promise<boolean> => {
      // A pod that waits for a core looks silent too, so later rounds listen longer.
      const silenceMs = Math.max(SILENCE_MS, (performance.now() - began) / 3)
      const rows = this.#members.map(({ name }) => this.#row(name, denies, silenceMs))
      wrong = (await Promise.all(rows)).flat()
      return wrong.length === 0
    }
    return (await becomesTrue(isAsExpected, PATIENCE_MS, SETTLE_MS))
      ? this.#misjudged(denies)
      : wrong
  }

  async #misjudged(denies: Case['denies']): Promise<string[]> {
    const wrong: string[] = []
    const reader = new LiveDiagnosisRunner(this.box('x').client, Date.now())
    for (const { name: from } of this.#members) {
      for (const { to, host, protocol, port } of this.#cells()) {
        const { value } = await reader.run((evidence) => {
          const client = evidence.get(Pod, splitKey(from)) as Pod
          return pathOf(client, { type: 'address', address: host, protocol, port }, evidence)
        })
        const isDenied = from !== to && denies({ from, to, port: `${protocol}/${port}` })
        const said = value === undefined ? 'nothing' : (value.finding?.code ?? 'open')
        if (isDenied ? said.endsWith('gressDenied') : said === 'open') continue
        wrong.push(`why says ${said} of ${from} to ${to} at ${host} ${protocol}/${port}`)
      }
    }
    return wrong
  }

  #cells() {
    return this.#members.flatMap(({ name: to, addresses }) =>
      addresses.flatMap((host) => PORTS.map((port) => ({ ...port, host, to }))),
    )
  }

  /** A Service must behave as its pod does, and a pod always reaches itself. */
  async #row(from: string, denies: Case['denies'], silenceMs: number): Promise<string[]> {
    const cells = this.#cells()
    const { outcomes } = await this.probe(from, cells, silenceMs)
    return cells.flatMap(({ to, host, protocol, port }, at) => {
      const flow: Flow = { from, to, port: `${protocol}/${port}` }
      const expected = from !== to && denies(flow) ? 'silent' : 'open'
      if (outcomes[at] === expected) return []
      return `${from} to ${to} at ${host} ${flow.port} is ${outcomes[at]}`
    })
  }
}

/** The pod runs this machine's Node.js from a read-only mount, so no image needs to hold it. */
async function startMember(box: PodBox, name: string, nodeName: string, dir: string) {
  const socket = join(dir, box.namespace + name)
  const container = {
    name: 'main',
    image: TOOLS,
    command: ['chroot', '/host', process.execPath, PROBER, socket],
    ports: [{ name: 'web', containerPort: name === 'a' ? 80 : 81 }],
    volumeMounts: [
      { name: 'root', mountPath: '/host', readOnly: true },
      { name: 'sockets', mountPath: `/host${dir}` },
    ],
  }
  const volumes = [
    { name: 'root', hostPath: { path: '/' } },
    { name: 'sockets', hostPath: { path: dir } },
  ]
  const ports = PORTS.map((port, at) => ({ ...port, name: `port-${at}` }))
  const { spec } = await box.service(name, {
    type: 'NodePort',
    ipFamilyPolicy: 'PreferDualStack',
    ports,
  })
  const labels = { app: name, pod: name }
  const pod = await box.start(name, { nodeName, containers: [container], volumes }, { labels })
  await box.until(`${name} listens`, () => existsSync(socket))
  return {
    name: `${box.namespace}/${name}`,
    ip: pod.status.podIP ?? '',
    ips: podIpsOf(pod),
    addresses: [...podIpsOf(pod), ...(spec.clusterIPs ?? [])],
    nodePort: spec.ports?.[0]?.nodePort ?? 0,
    socket,
  }
}
