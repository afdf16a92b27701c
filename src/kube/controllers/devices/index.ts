/**
 * The controllers of dynamic resource allocation: they make claims from templates, free the claims
 * of pods that have ended, and evict pods from tainted devices. The scheduler allocates.
 */
import type { Controller } from '../../client/runner/controller.ts'
import { claimRelease } from './claim-release.ts'
import { deviceTaintEviction } from './device-taints.ts'
import { podClaims } from './pod-claims.ts'

/** The controllers of this folder. */
export const DEVICE_CONTROLLERS: readonly Controller[] = [
  podClaims,
  claimRelease,
  deviceTaintEviction,
]
