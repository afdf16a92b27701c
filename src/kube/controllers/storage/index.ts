/**
 * The controllers of PersistentVolumes and their claims: the binder, the claims of ephemeral
 * volumes, and the finalizers that keep either from being deleted while it is in use. Creating and
 * deleting storage is left to external provisioners, and choosing a node's volume to the scheduler.
 */
import type { Controller } from '../../client/runner/controller.ts'
import { volumeBinder } from './binder.ts'
import { ephemeralVolumes } from './ephemeral.ts'
import { claimProtection, volumeProtection } from './protection.ts'

/** The controllers of this folder. */
export const STORAGE_CONTROLLERS: readonly Controller[] = [
  volumeBinder,
  ephemeralVolumes,
  claimProtection,
  volumeProtection,
]
