import { join } from 'node:path'
import { errorText, nap, ThrottledLog } from '../../base/index.ts'
import { ConfigMap, Node } from '../../kube/api/generated/core.ts'
import { ROTATION } from '../../kube/api/objects/revocations.ts'
import { narrowed, type KubeComponentDeps } from '../../kube/client/cache/informers.ts'
import { REVOCATION_LIST } from '../../kube/client/revocation-list.ts'
import { NodeProjectedTokens } from '../../kube/node/volumes/token.ts'
import type { PemCertAndKey } from '../../kube/pki/api-certificate-authority.ts'
import { replaceFile, textOrEmpty } from '../../os/index.ts'
import { FILES, readPair } from '../layout/machine-dir.ts'
import type { MachineRecord, MachineMemberRecord } from '../layout/machine.ts'
import {
  caOf,
  isAfter,
  isIssuedBy,
  pemOf,
  readRotation,
  REPORT,
  verified,
  writeRotation,
  type CaRotationOrder,
  type CaRotationReport,
  type CaRotationState,
} from './order.ts'

const ORDERS = narrowed(ConfigMap, {
  namespace: ROTATION.namespace,
  fieldSelector: `metadata.name=${ROTATION.name}`,
})
const RETRY_MS = 500
/** The API server and the Node usually appear within this many tries. */
const QUIET_TRIES = 60
const IDLE_MS = 24 * 3_600_000

type CaRotationReporter = (report: CaRotationReport) => Promise<void>

/** Loaded late: a node that is no member needs no X.509 library. */
const memberCode = () => import('./member-credentials.ts')

/** Carries out the orders of `keelson certificate rotate` on a machine, and reports on its Node. */
export class CaRotationFollower {
  readonly podTokens: NodeProjectedTokens = new NodeProjectedTokens()
  readonly #machine: MachineRecord
  readonly #member: MachineMemberRecord | undefined
  readonly #listeners: (() => void)[] = []
  #ca: string
  /** The last order whose files are written. */
  #applied: CaRotationOrder | undefined
  #done: CaRotationReport['done']
  #reported: string | undefined
  #knowsRevocations = false

  constructor(machine: MachineRecord, ca: string) {
    this.#machine = machine
    this.#member = machine.member
    this.#ca = ca
  }

  /** The trusted CAs as PEM. */
  get ca(): string {
    return this.#ca
  }

  /** Registers a listener for each phase. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /** Whether a certificate of the node has to be replaced now. */
  isOutdated({ cert }: PemCertAndKey): boolean {
    return this.#applied?.phase === 'renew' && !isIssuedBy(cert, this.#applied.newCa)
  }

  /** A serving certificate, with what clients need that know only the old CA. */
  withBridge(pair: PemCertAndKey): PemCertAndKey {
    if (this.#applied?.phase !== 'renew' || this.isOutdated(pair)) return pair
    return { ...pair, cert: pemOf([pair.cert, this.#applied.bridge]) }
  }

  /** Runs until the signal aborts. A machine without a Node reports by `publish`. */
  async run(deps: KubeComponentDeps, publish?: CaRotationReporter): Promise<void> {
    const { clock, informers, log, signal } = deps
    const notes = new ThrottledLog(clock, log)
    let isDue = true
    let wake = (): void => {}
    for (const resource of this.#member ? [ORDERS, REVOCATION_LIST] : [ORDERS]) {
      informers.of(resource).subscribe(() => {
        isDue = true
        wake()
      })
    }
    // A restored store may lack the ConfigMap, which no change announces.
    void (this.#member && informers.of(REVOCATION_LIST).synced)?.then(() => {
      this.#knowsRevocations = isDue = true
      wake()
    })
    for (let tries = 0; !signal.aborted;) {
      isDue = false
      const problem = await this.#step(deps).catch(errorText)
      const failure = (await this.#report(deps, problem, publish).catch(errorText)) ?? problem
      tries = failure === undefined ? 0 : tries + 1
      if (tries > QUIET_TRIES) notes.warn('cannot update the certificates', { error: failure })
      if (!isDue) await nap(clock, tries > 0 ? RETRY_MS : IDLE_MS, signal, (end) => (wake = end))
    }
  }

  /** Resolves with what is still missing. */
  async #step({ informers, log }: KubeComponentDeps): Promise<string | undefined> {
    const { dir } = this.#machine
    if (this.#member && this.#knowsRevocations) {
      const [watched] = informers.of(REVOCATION_LIST).cache.list()
      await (await memberCode()).followRevocations(dir, this.#member, watched)
    }
    const [published] = informers.of(ORDERS).cache.list()
    const rotation = await this.#accept(verified(this.#ca, 'order', published?.data?.['order']))
    if (rotation === undefined || !isAfter(rotation.order, this.#done)) return undefined
    const { id, phase } = rotation.order
    if (isAfter(rotation.order, this.#applied)) await this.#apply(rotation)
    const missing = await this.#missing()
    if (missing !== undefined) return missing
    this.#done = { id, phase }
    if (phase !== 'finish' || rotation.keys) log.info('the keys are being replaced', { phase })
    if (phase === 'finish' && rotation.keys) await writeRotation(dir, { order: rotation.order })
    return undefined
  }

  /** An order is stored before any of it is done, so a restart completes it. */
  async #accept(order: CaRotationOrder | undefined): Promise<CaRotationState | undefined> {
    const { dir, name } = this.#machine
    const known = await readRotation(dir)
    if (order === undefined || !isAfter(order, known?.order)) return known
    let keys = known?.order.id === order.id ? known.keys : undefined
    if (this.#member && keys === undefined) {
      // A restored store may hold an order of which the restored keys know nothing.
      if (order.sealed?.[name] === undefined) return known
      keys = await (await memberCode()).openKeys(dir, name, order)
    }
    const rotation = { order: { ...order, sealed: undefined }, keys }
    await writeRotation(dir, rotation)
    return rotation
  }

  async #apply({ order, keys }: CaRotationState): Promise<void> {
    const { dir } = this.#machine
    if (this.#member && keys) {
      const { writeKeys, renewCredentials } = await memberCode()
      await writeKeys(dir, order, keys)
      await renewCredentials(dir, this.#member)
    }
    const ca = caOf(order)
    if (ca !== this.#ca) {
      const file = join(dir, FILES.formerCas)
      const former = textOrEmpty(file)
      const old = pemOf([order.oldCa])
      if (!former.includes(old)) await replaceFile(file, Buffer.from(former + old))
      await replaceFile(join(dir, FILES.ca), Buffer.from(ca))
    }
    this.#ca = ca
    this.#applied = order
    if (order.phase === 'renew') this.podTokens.moveTo(order.tokenKeyId)
    for (const listener of this.#listeners) listener()
  }

  async #missing(): Promise<string | undefined> {
    const { dir } = this.#machine
    if (this.#member?.isVoteOnly) return undefined
    if (this.#member && !(await (await memberCode()).hasLoadedKeys(dir, this.#member))) {
      return 'its API server has not loaded the keys yet'
    }
    if (this.#applied?.phase !== 'renew') return undefined
    for (const name of [FILES.client, FILES.serving]) {
      const pair = await readPair(join(dir, name))
      if (pair && this.isOutdated(pair)) return `${name} is not signed yet; see kubectl get csr`
    }
    return this.podTokens.outdated > 0 ? 'tokens of its pods are not renewed yet' : undefined
  }

  async #report(
    { client }: KubeComponentDeps,
    problem: string | undefined,
    publish?: CaRotationReporter,
  ): Promise<undefined> {
    const { dir, name } = this.#machine
    const state = { done: this.#done, problem }
    if (JSON.stringify(state) === this.#reported) return
    const member = this.#member
    const recipient = member && (await (await memberCode()).signedRecipient(dir, member))
    const annotations = {
      [REPORT]: JSON.stringify({ ...state, recipient } satisfies CaRotationReport),
    }
    if (publish) await publish({ ...state, recipient })
    else await client.patch(Node, { name }, { metadata: { annotations } })
    this.#reported = JSON.stringify(state)
  }
}
