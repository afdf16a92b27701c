import { errorText, type Log } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import type { Lease } from '../../api/generated/coordination.ts'
import { partOf } from '../../api/json.ts'
import { NODE_FAILOVER_AT, nodeFailoverOf } from '../../api/objects/settings/node-failover.ts'
import { isWriteOf, type AdmissionPlugin } from '../../apiserver/admission/plugin.ts'
import type { ApiStorageBackend } from '../../apiserver/index.ts'
import { LEASES } from '../../apiserver/storage/leader-write-fences.ts'
import {
  extended,
  EXTENSION_S,
  HEARTBEAT_PARAMETER,
  heartbeatOf,
  SILENCE_S,
  silenceSecondsOf,
} from '../../client/heartbeat.ts'
import { IDENTITY } from '../../controllers/apiserver/identity.ts'
import { MANAGER_LEASE } from '../../controllers/index.ts'
import { OWN_LEASE } from '../controllers.ts'
import { beat, begin, NODE_LEASES, SYSTEM_LEASES } from './store.ts'

type HeartbeatWatchCache = ApiStorageBackend['registry']

/** The store prolongs a shorter lease to its own minimum. */
const DURATION_MIN_S = 10
/** Renewals are plain for this long after the store was too slow, or has refused the keys. */
const PAUSE_MS = 60_000

/**
 * Turns most heartbeats into writes that change nothing, and so are not stored. `judgesNodes` says
 * whether the built-in controllers include the one that watches the nodes' Leases.
 */
export function heartbeatAdmission(judgesNodes: boolean, log: Log): AdmissionPlugin {
  let pausedUntil = -Infinity
  return {
    name: 'LeaseHeartbeats',
    handles: (write) =>
      isWriteOf(write, 'coordination.k8s.io/leases', 'UPDATE') &&
      write.origin?.query.has(HEARTBEAT_PARAMETER) === true &&
      !write.isDryRun &&
      (write.namespace === SYSTEM_LEASES || (write.namespace === NODE_LEASES && judgesNodes)),
    async mutate({ object, oldObject }, { services: { main, clock, random } }) {
      if (clock.now() < pausedUntil) return object
      const lease = object as unknown as Lease
      const live = oldObject as unknown as Lease
      const { leaseDurationSeconds: duration = 0, renewTime } = lease.spec
      const isOrdinary = duration >= DURATION_MIN_S && duration <= EXTENSION_S
      if (!renewTime || !isOrdinary || !isUnderstood(lease, main.registry)) return object
      const name = await beat(main.client, live)
        .then((known) => known ?? begin(main.client, lease, silenceSecondsOf(duration), random))
        .catch((error: unknown) => {
          if (clock.now() >= pausedUntil) {
            log.warn(
              'a heartbeat failed, so Lease renewals are written to the store for the next minute',
              {
                error: errorText(error),
              },
            )
          }
          pausedUntil = clock.now() + PAUSE_MS
          return undefined
        })
      if (name === undefined) return object
      const isKept = name === heartbeatOf(live) && !isDue(live, renewTime, main.registry)
      const time = (isKept && live.spec.renewTime) || renewTime
      return extended(lease, time, name) as unknown as JsonObject
    },
  }
}

/**
 * Candidates go by a Lease's duration. The judges of nodes and of API servers have timeouts of
 * their own, and only one that sends heartbeats itself knows how to read them.
 */
function isUnderstood({ metadata }: Lease, cache: HeartbeatWatchCache): boolean {
  const sendsHeartbeats = (name: string): boolean =>
    heartbeatOf(cached(cache, `${LEASES}${SYSTEM_LEASES}/${name}`) as Lease | undefined) !==
    undefined
  if (metadata.namespace !== NODE_LEASES) {
    return metadata.labels?.[IDENTITY] === undefined || sendsHeartbeats(OWN_LEASE)
  }
  const { namespace, name } = NODE_FAILOVER_AT
  const { seconds } = partOf(cached(cache, `configmaps/${namespace}/${name}`) ?? {}, 'data')
  return nodeFailoverOf(seconds).graceSeconds > SILENCE_S && sendsHeartbeats(MANAGER_LEASE)
}

/** Periods go by the clock, so that Leases share a sync. One Lease dates the history's changes. */
function isDue({ metadata, spec }: Lease, renewTime: string, cache: HeartbeatWatchCache): boolean {
  const periodOf = (time: string): number => Math.floor(Date.parse(time) / (1000 * EXTENSION_S))
  if (periodOf(spec.renewTime ?? '') !== periodOf(renewTime)) return true
  return metadata.name === OWN_LEASE && cache.lastChange > Number(metadata.resourceVersion)
}

function cached(cache: HeartbeatWatchCache, path: string): JsonObject | undefined {
  const stored = cache.index.get(path)?.stored
  return stored?.keep()
}
