// `keelson certificate rotate`. It keeps no state of its own, so any member can go on with it.
import { join } from 'node:path'
import { errorText, sleep, UsageError } from '../../base/index.ts'
import { ConfigMap, Node } from '../../kube/api/generated/core.ts'
import { ROTATION } from '../../kube/api/objects/revocations.ts'
import { TokenSigningKey } from '../../kube/apiserver/authn/token-key.ts'
import { hasStatus, type KubeClient } from '../../kube/client/kube-client.ts'
import { ApiCertificateAuthority } from '../../kube/pki/api-certificate-authority.ts'
import { realClock } from '../../os/index.ts'
import { nameOf } from '../../store/health/members.ts'
import { caHashOf, commandClient } from '../layout/discovery.ts'
import { FILES, readMemberRecord } from '../layout/machine-dir.ts'
import type { MachineMemberRecord } from '../layout/machine.ts'
import { withOwnStore } from '../process/membership.ts'
import { readVoters } from '../vote-only/index.ts'
import { ownAccess } from './member-credentials.ts'
import { planKeys } from './member-keys.ts'
import {
  deleteJoinTokens,
  dropFormerTokens,
  renewTokenSecrets,
  unpublished,
  updateClusterInfo,
} from './objects.ts'
import {
  caOf,
  isAfter,
  readRotation,
  signed,
  verified,
  type CaRotationOrder,
  type CaRotationPhase,
} from './order.ts'
import { obstaclesOf, reportOf, type CaRotationMachines } from './progress.ts'
import { sealFor } from './sealing.ts'

const PHASE_MS = 120_000
const POLL_MS = 300
/** A wait that lasts this long is explained. */
const NOTICE_MS = 5000

const TITLES: Readonly<Record<CaRotationPhase, string>> = {
  trust: 'all machines trust the old and the new keys',
  sign: 'the members sign with the new keys',
  renew: "the nodes renew their certificates and their pods' tokens",
  finish: 'all machines drop the old keys',
}

/** The flags of `keelson certificate rotate`. */
export interface CertificateRotateFlags {
  readonly dataDir: string
  readonly finish?: boolean
  readonly timeout?: number
  readonly without?: readonly string[]
}

/** The JSON of the command. */
export interface CertificateRotationResult {
  readonly finished: boolean
  readonly caHash: string
  /** Token Secrets that keep a token of the old key, as `NAMESPACE/NAME`. */
  readonly immutableSecrets: readonly string[]
}

interface CaRotationContext extends CertificateRotateFlags {
  readonly record: MachineMemberRecord
  readonly tell: (progress: string) => void
}

/** Starts a rotation or goes on with one, until the old keys are unused, or with `finish` gone. */
export async function rotate(
  flags: CertificateRotateFlags,
  tell: CaRotationContext['tell'],
): Promise<CertificateRotationResult> {
  const record = await readMemberRecord(flags.dataDir)
  if (record === undefined) {
    throw new UsageError(
      `${flags.dataDir} holds no member of the store; ` +
        'run this command on a machine that is a member',
    )
  }
  const run = { ...flags, record, tell }
  let order = await currentOrder(run)
  // Nothing is signed with the keys of the first phase yet, and a member may have left since.
  if (order === undefined || order.phase === 'trust' || (order.phase === 'finish' && !run.finish)) {
    if (run.finish)
      throw new UsageError('no rotation is ready to be finished; run this command without --finish')
    order = await begin(run)
    await carryOut(run, order)
    order = { ...order, phase: 'sign', sealed: undefined }
  }
  if (run.finish && order.phase !== 'finish') await assertRenewed(run, order)
  let immutableSecrets: readonly string[] = []
  if (order.phase === 'sign') await carryOut(run, order)
  if (order.phase !== 'finish') {
    await carryOut(run, { ...order, phase: 'renew' })
    const key = new TokenSigningKey(
      await ApiCertificateAuthority.tokenKey(join(run.dataDir, FILES.keys)),
    )
    immutableSecrets = await renewTokenSecrets(await clientOf(run), key)
  }
  if (run.finish) {
    await carryOut(run, { ...order, phase: 'finish' })
    await dropFormerTokens(await clientOf(run))
  }
  return { finished: run.finish ?? false, caHash: caHashOf(order.newCa), immutableSecrets }
}

/** Pods and operators need time between the renewal and the end of the old keys. */
async function assertRenewed(run: CaRotationContext, order: CaRotationOrder): Promise<void> {
  const missing = await missingOf(run, { ...order, phase: 'renew' })
  if (missing.length === 0) return
  const advice = 'the renewal is not complete, so run this without --finish first:'
  throw new UsageError([advice, ...missing].join('\n  '))
}

/** After a restore the store may be ahead of the keys, or behind them. The keys decide. */
async function currentOrder(run: CaRotationContext): Promise<CaRotationOrder | undefined> {
  const own = (await readRotation(run.dataDir))?.order
  const { order } = await publishedOrder(run)
  return order && order.id === own?.id && isAfter(order, own) ? order : own
}

async function publishedOrder({ dataDir, record }: CaRotationContext) {
  const access = await ownAccess(dataDir, record)
  const stored = await commandClient(access).get(ConfigMap, ROTATION)
  return { stored, order: verified(access.ca ?? '', 'order', stored?.data?.['order']) }
}

/** The first order, with the new keys sealed for the store's present members. */
async function begin(run: CaRotationContext): Promise<CaRotationOrder> {
  const { dataDir, record, tell } = run
  const machines = await machinesOf(run)
  const obstacles = obstaclesOf(machines)
  if (obstacles.length > 0) throw new Error(['nothing was changed:', ...obstacles].join('\n  '))
  const earlier = [(await readRotation(dataDir))?.order, (await publishedOrder(run)).order]
  const id = Math.max(Math.floor(realClock.wallTime()), ...earlier.map((one) => (one?.id ?? 0) + 1))
  const { keys, order } = await planKeys(dataDir, id)
  const { ca = '' } = await ownAccess(dataDir, record)
  const sealed = machines.members.map((name) => {
    const node = machines.nodes.find(({ metadata }) => metadata.name === name)
    const report = machines.voters?.get(name) ?? reportOf(node)
    const recipient = verified(ca, 'recipient', report?.recipient)
    if (recipient?.member === name) return [name, sealFor(keys, recipient.key)] as const
    throw new Error(
      `the Node ${name} has no report with a valid signature of its member; restart Keelson there`,
    )
  })
  const deleted = await deleteJoinTokens(await clientOf(run))
  if (deleted > 0) tell(`deleted the join tokens (${deleted})`)
  tell(`sending the new keys to the members ${machines.members.join(', ')}`)
  return { ...order, sealed: Object.fromEntries(sealed) }
}

/** Publishes an order, and waits until all have carried it out. */
async function carryOut(run: CaRotationContext, order: CaRotationOrder): Promise<void> {
  const { tell, timeout = PHASE_MS } = run
  tell(`${order.phase}: ${TITLES[order.phase]}`)
  await publish(run, order)
  const startedAt = realClock.now()
  let told = ''
  for (; ; await sleep(realClock, POLL_MS)) {
    const obstacles = await missingOf(run, order).catch((error: unknown) => [errorText(error)])
    if (obstacles.length === 0) break
    const waitedMs = realClock.now() - startedAt
    const text = obstacles.map((line) => `  ${line}`).join('\n')
    if (waitedMs > timeout) {
      throw new Error(`the rotation has paused; run the command again to continue:\n${text}`)
    }
    if (waitedMs > NOTICE_MS && text !== told) tell(`waiting for\n${(told = text)}`)
  }
  await updateClusterInfo(await clientOf(run), caOf(order))
}

async function publish(run: CaRotationContext, order: CaRotationOrder): Promise<void> {
  const { stored, order: present } = await publishedOrder(run)
  if (present && !isAfter(order, present) && present.id === order.id) return
  const rival = new Error('another keelson certificate rotate is running; wait for it to finish')
  // A new rotation may replace one that has finished, or whose keys are not in use.
  const known = (await readRotation(run.dataDir))?.order
  const isInUse = present?.id === known?.id && ['sign', 'renew'].includes(present?.phase ?? '')
  if (present && present.id !== order.id && (isInUse || present.id > order.id)) throw rival
  const client = await clientOf(run)
  const data = { order: await signed(run.dataDir, 'order', order) }
  const write = stored
    ? client.update(ConfigMap, { ...stored, data })
    : client.create(ConfigMap, { metadata: ROTATION, data })
  await write.catch((error: unknown) => {
    throw hasStatus(error, 409) ? rival : error
  })
}

async function missingOf(
  run: CaRotationContext,
  order: CaRotationOrder,
): Promise<readonly string[]> {
  const obstacles = obstaclesOf(await machinesOf(run), order)
  return obstacles.length > 0 ? obstacles : unpublished(await clientOf(run), caOf(order))
}

async function machinesOf(run: CaRotationContext): Promise<CaRotationMachines> {
  const { dataDir, record, without = [] } = run
  const listed = await withOwnStore(dataDir, record, (store) => store.members())
  const members = listed.map(nameOf)
  const member = without.find((name) => members.includes(name))
  if (member !== undefined) {
    throw new UsageError(`--without cannot leave out the member ${member}; remove it instead`)
  }
  const client = await clientOf(run)
  const voters = await readVoters(client, listed)
  return { nodes: (await client.list(Node)).items, members, voters, without }
}

/** A new one each time, because the keys change. */
async function clientOf({ dataDir, record }: CaRotationContext): Promise<KubeClient> {
  return commandClient(await ownAccess(dataDir, record))
}
