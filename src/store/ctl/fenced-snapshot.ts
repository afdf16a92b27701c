import type { EtcdSnapshotFileStatus } from '../snapshot/index.ts'
import { errorText } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { AlarmAction, AlarmType, method } from '../../proto/index.ts'

const ALARM = method('etcdserverpb.Maintenance', 'Alarm')
const AUTH_STATUS = method('etcdserverpb.Auth', 'AuthStatus')
/** The id names no member, so no member takes the alarm for its own. */
const FENCE = { alarm: AlarmType.CORRUPT, memberID: 1n }

export const FENCING = 'Fencing the cluster: it refuses writes until "alarm disarm".'
export const FENCED =
  'The cluster refuses writes, and so will an etcd that is restored from the file. ' +
  'Run "alarm disarm" on the cluster that should serve clients, after you have stopped the other.'
const TOKENS_END =
  'Warning: simple auth tokens are not in the snapshot, so clients that use a password must ' +
  'log in again. If etcd checks the token of a renewal, as 3.7 does, a client that does not ' +
  'log in again loses its leases and locks. Certificates stay valid, and so does a JWT if ' +
  'etcd has the same key.\n'

/** What clients lose when the snapshot's cluster takes over; undefined if nothing. */
export async function tokenWarning(client: Client): Promise<string | undefined> {
  // etcd 3.4 lacks the call. Any other failure stops the save too, which reports it.
  const status = await client.call(AUTH_STATUS, {}, { kind: 'read' }).catch(() => undefined)
  return status?.enabled === true ? TOKENS_END : undefined
}

/**
 * Saves the last state of a cluster that is being left, and compares the file with the cluster. The
 * fence stays, unless that fails.
 */
export async function saveFenced<Saved>(
  client: Client,
  save: () => Promise<Saved>,
  readBack: () => Promise<EtcdSnapshotFileStatus>,
): Promise<Saved> {
  const alarm = (action: number) => client.call(ALARM, { ...FENCE, action }, { kind: 'repeatable' })
  const { alarms } = await alarm(AlarmAction.GET)
  try {
    await alarm(AlarmAction.ACTIVATE)
    const saved = await save()
    const file = await readBack()
    const { revision } = await client.range('\0', { countOnly: true })
    if (Math.max(file.revision, 1) === revision) return saved
    throw new Error(`the file ends at revision ${file.revision}, and the cluster at ${revision}`)
  } catch (error) {
    // After an earlier run's fence, the other side may serve already.
    const wasFenced = alarms.some(({ memberID }) => memberID === FENCE.memberID)
    const isLifted = !wasFenced && (await alarm(AlarmAction.DEACTIVATE).then(Boolean, () => false))
    const fence = isLifted ? 'the fence is lifted' : 'the cluster may still be fenced'
    throw new Error(`${errorText(error)}; ${fence}`, { cause: error })
  }
}
