// The components that a machine has because it is a member.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { aborted, errorText, retry, sleep, ThrottledLog, type Log } from '../../base/index.ts'
import type { ObjectLabels } from '../../kube/api/objects/selectors.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { loadKubeconfig } from '../../kube/client/kubeconfig/index.ts'
import { keepRenewed } from '../../kube/pki/renewal.ts'
import { createFile, realClock } from '../../os/index.ts'
import { listenOnDefaultPort } from '../../console/process/loopback.ts'
import { likenessOf } from '../../kube/control-plane/like-k3s/index.ts'
import { checkServerSettings } from '../member/check-settings.ts'
import { keepMember } from '../../store/process/run-member.ts'
import type { GivenSettingTexts } from '../../base/settings/setting.ts'
import type { ProcessExitCause } from '../../os/supervisor/ending.ts'
import { LiveValue } from '../../os/supervisor/index.ts'
import { apiAddressHolder } from './api-address.ts'
import { adminKubeconfigOf, renewCredentials } from '../certificates/member-credentials.ts'
import { ensureOwnCertificate } from '../certificates/node-certificates.ts'
import { commandClient } from '../layout/discovery.ts'
import { FILES, readCa, writeMachine } from '../layout/machine-dir.ts'
import { urlOf, type MachineRecord, type MachineMemberRecord } from '../layout/machine.ts'
import { memberSetup, rangesOf } from './member-flags.ts'
import { promote, publishAddress } from './membership.ts'
import { publishRanges, publishRole } from '../layout/published.ts'
import type { ClusterCidrRanges } from '../layout/ranges.ts'
import type { RunningMachineContext } from './running.ts'
import { tuneEngineForSize } from '../../os/supervisor/tune-engine.ts'
import { clusterComponents } from '../member/components.ts'

export { exitAs } from '../../store/process/run-member.ts'

const RETRY_MS = 500
/** The store, the API server and the Node usually answer within this time. */
const QUIET_MS = 30_000

/** Starts the components, and runs the member. Resolves with the cause when that has stopped. */
export async function runMemberMachine(
  running: RunningMachineContext,
  record: MachineMemberRecord,
  startNode: () => Promise<void>,
): Promise<ProcessExitCause> {
  const { machine, log, ending } = running
  const { dir, ip } = machine.value
  const renew = (): Promise<void> => renewCredentials(dir, record)
  await renew()
  if (!record.isVoteOnly) await ensureOwnCertificate(machine.value)
  // The follower of the revocations fills it.
  const removed = join(dir, FILES.removedMachines)
  if (!existsSync(removed)) await createFile(removed, Buffer.from('{}'))
  const { file: kubeconfig, server } = adminKubeconfigOf(dir, record)
  if (record.isVoteOnly) log.info('starting a vote-only member')
  else log.info('starting a member and a node', { server, kubeconfig })
  // A relative path in a server flag then means the same on every machine.
  process.chdir(dir)
  const defaults = record.isVoteOnly ? {} : await consoleUrl(log)
  const { flags, warnings } = await memberSetup(dir, record, defaults)
  const settings = new LiveValue(await checkServerSettings(flags))

  await running.start('the renewals', (signal) => {
    return keepRenewed('member', renew, { clock: realClock, log, signal })
  })
  await running.start("the member's settings", (signal) => {
    return machine.follow(
      ({ member }) => member?.given,
      signal,
      async ({ member = record }) => {
        settings.set(await checkServerSettings((await memberSetup(dir, member, defaults)).flags))
      },
    )
  })
  await running.start("the member's announcements", (signal) => announce(running, record, signal))
  if (record.isVoteOnly) {
    const { voterCompanion } = await import('../vote-only/companion.ts')
    const startFurther = clusterComponents(settings, voterCompanion(machine.value))
    return keepMember({ settings, startFurther, tune: tuneEngineForSize }, warnings, ending)
  }
  await startNode()
  const { apiAddress } = record
  const companion = apiAddress === undefined ? undefined : apiAddressHolder(apiAddress, ip)
  return keepMember(
    { settings, startFurther: clusterComponents(settings, companion) },
    warnings,
    ending,
  )
}

/** Gets a learner its vote, and then tells the cluster the member's address, role and ranges. */
async function announce(
  { machine, log }: RunningMachineContext,
  record: MachineMemberRecord,
  stopping: AbortSignal,
): Promise<void> {
  const { dir } = machine.value
  const deps = { log, signal: stopping }
  // The member's own server, since the cluster's address may be with a member that is down.
  const url = urlOf(record.ip, 'api')
  if (record.isLearner) {
    const anonymous = record.isVoteOnly ? undefined : commandClient({ url, ca: await readCa(dir) })
    await retried('the member cannot vote yet', deps, () => promote(dir, record, anonymous))
    const voter = { ...machine.value, member: { ...record, isLearner: false } }
    await writeMachine(voter)
    log.info('the member votes from now on')
    machine.set(voter)
  }
  const checkAddress = (): Promise<void> =>
    retried("cannot check the member's address", deps, () => publishAddress(dir, record, log))
  if (record.isVoteOnly) return checkAddress()
  const file = join(dir, FILES.kubeconfig)
  // Read for each attempt, since the kubeconfig may have been renewed.
  const connect = async (): Promise<KubeClient> => {
    return commandClient({ ...(await loadKubeconfig({ file, env: {} })), url })
  }
  const ranges = ({ member = record }: MachineRecord): ClusterCidrRanges => rangesOf(member.given)
  const roleOf = ({ flags }: MachineRecord): ObjectLabels | undefined =>
    likenessOf(flags.like)?.roleLabels
  await Promise.all([
    checkAddress(),
    machine.follow(roleOf, stopping, (now, signal) => {
      const publish = async (): Promise<void> => publishRole(await connect(), record, roleOf(now))
      return retried("cannot set the node's role", { log, signal }, publish).catch(() => undefined)
    }),
    machine.follow(ranges, stopping, (now, signal) => {
      const publish = async (): Promise<void> => publishRanges(await connect(), ranges(now))
      return retried("cannot publish the cluster's address ranges", { log, signal }, publish).catch(
        () => undefined,
      )
    }),
  ])
}

/** Repeats a step until it succeeds. Rejects as soon as the signal aborts. */
async function retried(
  warning: string,
  { log, signal }: { readonly log: Log; readonly signal: AbortSignal },
  step: () => Promise<void>,
): Promise<void> {
  const notes = new ThrottledLog(realClock, log)
  const stopped = aborted(signal)
  stopped.catch(() => undefined)
  const began = realClock.now()
  const deps = { clock: realClock, signal }
  await sleep(realClock, RETRY_MS, signal)
  await retry(deps, {
    attempt: () => Promise.race([step(), stopped]),
    pause: RETRY_MS,
    onRetry: (error) => {
      if (realClock.now() - began > QUIET_MS) notes.warn(warning, { error: errorText(error) })
    },
  })
}

/** A port that another program has taken must not keep the member from starting. */
async function consoleUrl(log: Log): Promise<GivenSettingTexts> {
  const listener = await listenOnDefaultPort((text) => log.warn(text))
  listener.close()
  return { 'listen-console-urls': [listener.url] }
}
