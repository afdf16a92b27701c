/**
 * PodDisruptionBudgets: how many pods may be evicted now.
 *
 * The eviction subresource spends a budget by writing its status. This controller writes the same
 * status, always with a precondition, so that it never gives back what an eviction has taken.
 */
import type { Controller } from '../../client/runner/controller.ts'
import { disruption } from './disruption.ts'

/** The controller of PodDisruptionBudgets. */
export const DISRUPTION_CONTROLLERS: readonly Controller[] = [disruption]
