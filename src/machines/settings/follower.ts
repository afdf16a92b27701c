import { isDeepStrictEqual } from 'node:util'
import { backoffMs, errorText, nap, ThrottledLog, type BackoffDelays } from '../../base/index.ts'
import { ConfigMap, Node } from '../../kube/api/generated/core.ts'
import { SETTINGS } from '../../kube/api/objects/revocations.ts'
import { narrowed, type KubeComponentDeps } from '../../kube/client/cache/informers.ts'
import { assertNoOtherNetwork } from '../agent/host.ts'
import { commandClient } from '../layout/discovery.ts'
import { writeMachine } from '../layout/machine-dir.ts'
import type { MachineRecord } from '../layout/machine.ts'
import { checkBackupAccess, checkMember, withSettings } from './apply.ts'
import {
  SETTINGS_REPORT,
  type MachineSettingsReport,
} from '../../kube/api/objects/reports/settings.ts'
import { publishSettings, settingsIn } from './stored.ts'
import { newest, type ClusterSettings, type CachedClusterSettings } from './cluster-values.ts'

const STORED = narrowed(ConfigMap, {
  namespace: SETTINGS.namespace,
  fieldSelector: `metadata.name=${SETTINGS.name}`,
})
const RETRY: BackoffDelays = { firstMs: 250, maxMs: 10_000 }
/** The API server and the Node usually appear within this many tries. */
const QUIET_TRIES = 8
const IDLE_MS = 24 * 3_600_000

/** The CAs that the machine trusts, which a rotation changes. */
interface TrustedCaSource {
  readonly ca: string
  onChange(listener: () => void): void
}

/**
 * Stores each new version of the cluster's settings in the machine's record, passes it to
 * `onChange`, and reports on the Node. It runs in the agent, so that its checks cost the member
 * nothing.
 */
export async function followSettings(
  deps: KubeComponentDeps,
  first: MachineRecord,
  trust: TrustedCaSource,
  onChange: (settings: CachedClusterSettings) => void,
): Promise<void> {
  const { client, clock, log, random, signal } = deps
  let machine = first
  let reported: MachineSettingsReport = { changedAt: 0, problem: undefined }
  const adopt = async (wanted: ClusterSettings): Promise<void> => {
    const settings = { ...machine.settings, ...wanted, pending: {} }
    if (isDeepStrictEqual(settings, machine.settings)) return
    const next = withSettings(machine, settings)
    // The check loads the store's code, which then stays in the agent's memory.
    if (!isDeepStrictEqual(next.member, machine.member)) await checkMember(next)
    // The agent would not start, and so could not learn of a correction.
    const { podNetwork, cniConfDir } = next.flags
    const isNewNetwork = podNetwork !== 'none' && podNetwork !== machine.flags.podNetwork
    if (isNewNetwork) await assertNoOtherNetwork(cniConfDir)
    await writeMachine(next)
    machine = next
    log.info("applying the cluster's settings", { settings: JSON.stringify(wanted.values) })
    onChange(settings)
  }
  const step = async (): Promise<void> => {
    const wanted = await wantedBy(deps, machine, trust.ca)
    const problem = await adopt(wanted)
      .then(() => checkBackupAccess(machine))
      .then(() => undefined, errorText)
    const report = { changedAt: wanted.changedAt, problem }
    if (!isDeepStrictEqual(report, reported)) {
      const annotations = { [SETTINGS_REPORT]: JSON.stringify(report) }
      await client.patch(Node, { name: machine.name }, { metadata: { annotations } })
      reported = report
    }
    if (report.problem !== undefined) throw new Error(report.problem)
  }
  let isDue = true
  let wake = (): void => {}
  const onNews = (): void => {
    isDue = true
    wake()
  }
  deps.informers.of(STORED).subscribe(onNews)
  trust.onChange(onNews)
  const notes = new ThrottledLog(clock, log)
  for (let failures = 0; !signal.aborted;) {
    isDue = false
    const error = await step().catch(errorText)
    failures = error === undefined ? 0 : failures + 1
    if (failures > QUIET_TRIES) notes.warn("cannot apply the cluster's settings", { error })
    const waitMs = failures > 0 ? backoffMs(RETRY, failures, random) : IDLE_MS
    if (!isDue) await nap(clock, waitMs, signal, (end) => (wake = end))
  }
}

/** A member also publishes what the cluster lacks. */
async function wantedBy(
  { client, clock }: KubeComponentDeps,
  { dir, member, settings: known }: MachineRecord,
  ca: string,
): Promise<ClusterSettings> {
  const published = settingsIn(await client.get(ConfigMap, SETTINGS), ca)
  const wanted = newest(known, published, clock.wallTime())
  if (member === undefined || wanted === published || wanted.changedAt === 0) return wanted
  // Loaded late: a node that is no member needs no X.509 library.
  const { ownAccess } = await import('../certificates/member-credentials.ts')
  return publishSettings(commandClient(await ownAccess(dir, member)), { dir, ca, known })
}
