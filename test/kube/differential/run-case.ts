import { partOf, textIn } from '../../../src/kube/api/json.ts'
import { metadataOf, nameOf, uidOf } from '../../../src/kube/api/metadata.ts'
import type { JsonObject } from '../../../src/proto/index.ts'
import type { Answer, Caller } from './caller.ts'
import { Normalizer } from './normalize.ts'
import { AS_TABLE, edited, SETTLE, type Step } from './steps.ts'
import type { Case } from './suites.ts'
import { exactText } from '../../../src/kube/api/numbers/exact-json.ts'

const MERGE_PATCH = { 'content-type': 'application/merge-patch+json' }

/** Either of the two API servers. */
export interface Server {
  readonly caller: Caller
  readonly settle: () => Promise<void>
}

/** A request, named for a reader, and its normalized answer. */
export interface Exchange {
  readonly request: string
  readonly answer: JsonObject
}

/**
 * Sends the steps of a case. Then reads the object that the case created last, plainly and as a
 * Table, and removes what could affect another case.
 */
export async function runCase(server: Server, { id, steps }: Case): Promise<readonly Exchange[]> {
  const { caller } = server
  if (steps.some(({ path }) => path.includes('/namespaces/$id/'))) await addNamespace(caller, id)
  const run = new Run(caller, id, steps)
  await sendAll(server, run, steps)
  const last = run.created.at(-1)
  if (last !== undefined) {
    const { code } = await run.send({ method: 'GET', path: last })
    if (code === 200) await run.send({ method: 'GET', path: last, headers: AS_TABLE })
  }
  await cleanUp(server, run, steps)
  return run.exchanges
}

/** Sends the setup of a suite. Returns the function that removes what it created. */
export async function setUp(server: Server, steps: readonly Step[]): Promise<() => Promise<void>> {
  const run = new Run(server.caller, 'setup', steps)
  await sendAll(server, run, steps)
  return () => cleanUp(server, run, steps)
}

async function sendAll(server: Server, run: Run, steps: readonly Step[]): Promise<void> {
  for (const step of steps) await (step.method === SETTLE.method ? server.settle() : run.send(step))
}

async function cleanUp(server: Server, run: Run, steps: readonly Step[]): Promise<void> {
  const { caller } = server
  // Services hold addresses and ports, of which there are few.
  const shared = run.created.filter((path) => !/\/namespaces\/[^/]+\/(?!services\/)/.test(path))
  for (const path of shared.toReversed()) {
    await caller.call('DELETE', path)
    await caller.call('PATCH', path, { metadata: { finalizers: null } }, MERGE_PATCH)
  }
  if (shared.length > 0 && steps.includes(SETTLE)) await server.settle()
}

/** No controller runs, so the default ServiceAccount is created here. */
async function addNamespace(caller: Caller, name: string): Promise<void> {
  await caller.must('POST', '/api/v1/namespaces', { metadata: { name } })
  const account = { metadata: { name: 'default' } }
  await caller.must('POST', `/api/v1/namespaces/${name}/serviceaccounts`, account)
}

/** The state of one case on one server. */
class Run {
  readonly exchanges: Exchange[] = []
  /** The paths of the objects that the case created. */
  readonly created: string[] = []
  readonly #caller: Caller
  readonly #normalizer: Normalizer
  readonly #variables: Record<string, string>

  constructor(caller: Caller, id: string, steps: readonly Step[]) {
    this.#caller = caller
    this.#normalizer = new Normalizer(id, JSON.stringify(steps))
    this.#variables = { id }
  }

  async send(step: Step): Promise<Answer> {
    const path = this.#filled(step.path)
    const body = await this.#bodyOf(step, path)
    const answer = await this.#caller.call(step.method, path, body, step.headers)
    this.#remember(answer.body)
    if (answer.code === 201 && uidOf(answer.body) !== '' && !path.includes('dryRun')) {
      const name = step.method === 'POST' ? `/${encodeURIComponent(nameOf(answer.body))}` : ''
      this.created.push(path.replace(/\?.*/, '') + name)
    }
    const request = `${step.method} ${step.path.replace(/^.*\/namespaces\/[^/]+\//, '')}`
    this.exchanges.push({ request, answer: this.#normalizer.normalize(answer) })
    return answer
  }

  async #bodyOf({ body, edits }: Step, path: string): Promise<string | undefined> {
    if (edits !== undefined) {
      const live = await this.#caller.call('GET', path.replace(/\?.*/, ''))
      const changes = Object.fromEntries(edits.map(([at, value]) => [at, value]))
      return this.#filled(exactText(edited(live.body, changes)))
    }
    if (body === undefined) return undefined
    return this.#filled(typeof body === 'string' ? body : exactText(body))
  }

  #remember(body: JsonObject): void {
    const version = textIn(metadataOf(body), 'resourceVersion')
    const token = encodeURIComponent(textIn(partOf(body, 'metadata'), 'continue'))
    for (const [name, value] of Object.entries({ uid: uidOf(body), version, continue: token })) {
      if (value !== '') this.#variables[name] = value
    }
    if (version !== '') this.#variables['firstVersion'] ??= version
  }

  #filled(text: string): string {
    const variable = /\$(id|uid|version|firstVersion|continue)\b/g
    return text.replace(variable, (whole, name: string) => this.#variables[name] ?? whole)
  }
}
