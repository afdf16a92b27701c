import type { Test } from 'tap'
import { historyOf } from '../../../../src/kube/insight/rewind/index.ts'
import {
  ask,
  reportLines,
  WhyError,
  type WhyFixKind,
  type ObjectWriteHistoryReader,
  type WhyReport,
} from '../../../../src/kube/insight/why/index.ts'
import { Deployment } from '../../../../src/kube/api/generated/apps.ts'
import type { Container, PodSpec } from '../../../../src/kube/api/generated/core.ts'
import type { Draft } from '../../../../src/kube/api/objects/resource.ts'
import { KubeClient } from '../../../../src/kube/client/kube-client.ts'
import type { PodCluster } from '../../../harness/index.ts'
import { startProgram } from '../../../harness/processes.ts'
import { IDLE, shell, type PodBox } from '../pod-box.ts'

/** Things that users break, by title. */
export type Breakages = Readonly<Record<string, (scene: Scene) => Promise<void>>>

/** `KIND/NAME`, or a pod and what it connects to. A client outside has no pod. */
type Question = string | readonly [pod: string | undefined, to: string]

const PAUSE_MS = 1000

/** The kinds of fix that the cases of this process have run with success. */
export const appliedFixes = new Set<WhyFixKind>()

/** A pod template whose label `app` is its name, with one container that idles by default. */
export function template(app: string, spec: Draft<PodSpec> = {}, more: Draft<Container> = {}) {
  const containers = [shell(IDLE, more)]
  return {
    metadata: { labels: { app } },
    spec: { terminationGracePeriodSeconds: 1, containers, ...spec },
  }
}

const DISCOVERY = /^\/(api\/v1|apis\/[^/]+\/[^/]+)$/
const discovered = new Map<string, ReturnType<KubeClient['api']['call']>>()

/** Discovery would be most of the requests of a test that asks every second. */
function withKeptDiscovery({ api }: KubeClient): KubeClient {
  return new KubeClient({
    watch: (...args) => api.watch(...args),
    call(method, path) {
      const answer = discovered.get(path) ?? api.call(method, path)
      if (DISCOVERY.test(path)) discovered.set(path, answer)
      return answer
    },
  })
}

/** The namespace of one breakage, with ways to ask `why` and to run what it proposes. */
export class Scene {
  readonly t: Test
  readonly box: PodBox
  readonly cluster: PodCluster

  constructor(t: Test, box: PodBox, cluster: PodCluster) {
    this.t = t
    this.box = box
    this.cluster = cluster
  }

  /** Creates the Deployment `web`. */
  async deploy(spec: Draft<PodSpec>, more: Draft<Container> = {}, replicas = 1): Promise<void> {
    const selector = { matchLabels: { app: 'web' } }
    await this.box.create(Deployment, {
      metadata: { name: 'web' },
      spec: { replicas, selector, template: template('web', spec, more) },
    })
  }

  /** Waits until the first line names the cause. */
  async finds(question: Question, cause: RegExp, needsFix = false): Promise<WhyReport> {
    const report = await this.says(question, cause, needsFix)
    this.t.equal(report.verdict, 'finding')
    this.t.comment(reportLines(report, Date.now()).join('\n'))
    return report
  }

  /** Finds a cause that the objects prove, but for which there is advice and no command. */
  async advises(question: Question, cause: RegExp): Promise<WhyReport> {
    const report = await this.finds(question, cause)
    this.t.equal(report.fix, undefined)
    this.t.match(report.remedy, /^(?!keelson why does not know)./)
    return report
  }

  /** Finds only evidence: `why` says that it does not know the cause, and prints no command. */
  async suspects(question: Question, evidence: RegExp): Promise<WhyReport> {
    const report = await this.finds(question, evidence)
    this.t.equal(report.fix, undefined)
    this.t.match(report.remedy, /^keelson why does not know the cause/)
    return report
  }

  /** Waits until nothing is found. */
  healthy(question: Question): Promise<WhyReport> {
    return this.says(question, /^No finding: /)
  }

  /** Finds the cause, runs the proposed command with its blanks filled in, and finds nothing. */
  async mends(question: Question, cause: RegExp, blanks: Record<string, string> = {}) {
    // A fix may need evidence from the node, which a busy one does not always give in time.
    await this.run(await this.finds(question, cause, true), blanks)
    return this.healthy(question)
  }

  async run(
    { fix = 'false', fixKind }: WhyReport,
    blanks: Record<string, string> = {},
  ): Promise<void> {
    const command = fix.replaceAll(/\b[A-Z]+\b/g, (word) => blanks[word] ?? word)
    const env = { ...process.env, KUBECONFIG: this.cluster.kubeconfig, HOME: this.cluster.dir }
    const program = startProgram(this.t, 'sh', ['-c', command], { env })
    if ((await program.exited).code !== 0) throw new Error(`${command}: ${program.stderr}`)
    if (fixKind !== undefined) appliedFixes.add(fixKind)
  }

  async says(question: Question, pattern: RegExp, needsFix = false): Promise<WhyReport> {
    let last: WhyReport | undefined
    const matches = async () => {
      last = await this.ask(question)
      return pattern.test(last.summary) && (!needsFix || last.fix !== undefined) && last
    }
    const wait = () =>
      this.box.until(`why ${question.toString()} says ${pattern.source}`, matches, PAUSE_MS)
    return wait()
      .catch((error: unknown) => {
        // On a slow host, the first cases keep the node from answering for all of one wait.
        if (last?.verdict === 'undecided') return wait()
        throw error
      })
      .catch((error: unknown) => {
        this.t.comment('the last answer:', JSON.stringify(last))
        throw error
      })
  }

  async ask(question: Question): Promise<WhyReport> {
    const { client, namespace } = this.box
    const history: ObjectWriteHistoryReader = (resource, at) =>
      resource.kind === 'Pod' ? historyOf(client, resource, at, 1) : Promise.resolve(undefined)
    const options = { transport: this.cluster.transport, history }
    const [from, to] = typeof question === 'string' ? [] : question
    const words = typeof question === 'string' ? question.split(' ') : []
    const pod = from?.includes('/') === false ? `pod/${from}` : from
    return ask(withKeptDiscovery(client), { words, namespace, from: pod, to }, options).catch(
      (error: unknown) => {
        if (!(error instanceof WhyError)) throw error
        return { verdict: 'healthy', summary: 'No finding: it is gone.', chain: [], unread: [] }
      },
    )
  }
}
