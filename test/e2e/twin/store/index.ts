/** The scenarios that need only loopback. None may ask which store it runs on. */
import type { Scenario } from '../scenario.ts'
import { BUSY_DISKS, FULL_DISKS } from './disks.ts'
import { LEASES, LEASES_AND_LEADERS } from './leases.ts'
import { LIMITS } from './limits.ts'
import { MEMBERSHIP } from './membership.ts'
import { OVERLOAD } from './overload.ts'
import { RAFT } from './raft.ts'
import { WATCHES } from './watches.ts'

export const STORE_SCENARIOS: readonly Scenario[] = [
  LEASES,
  LEASES_AND_LEADERS,
  WATCHES,
  LIMITS,
  OVERLOAD,
  FULL_DISKS,
  BUSY_DISKS,
  RAFT,
  MEMBERSHIP,
].flat()
