/** The scenarios that need only loopback. None may ask which store it runs on. */
import type { Scenario } from '../scenario.ts'
import { LEASES } from './leases.ts'

export const STORE_SCENARIOS: readonly Scenario[] = [LEASES].flat()
